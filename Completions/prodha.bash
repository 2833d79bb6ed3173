#!/bin/bash

__prodha_cursor_index_in_current_word() {
    local remaining="${COMP_LINE}"

    local word
    for word in "${COMP_WORDS[@]::COMP_CWORD}"; do
        remaining="${remaining##*([[:space:]])"${word}"*([[:space:]])}"
    done

    local -ir index="$((COMP_POINT - ${#COMP_LINE} + ${#remaining}))"
    if [[ "${index}" -le 0 ]]; then
        printf 0
    else
        printf %s "${index}"
    fi
}

# positional arguments:
#
# - 1: the current (sub)command's count of positional arguments
#
# required variables:
#
# - repeating_flags: the repeating flags that the current (sub)command can accept
# - non_repeating_flags: the non-repeating flags that the current (sub)command can accept
# - repeating_options: the repeating options that the current (sub)command can accept
# - non_repeating_options: the non-repeating options that the current (sub)command can accept
# - positional_number: value ignored
# - unparsed_words: unparsed words from the current command line
#
# modified variables:
#
# - non_repeating_flags: remove flags for this (sub)command that are already on the command line
# - non_repeating_options: remove options for this (sub)command that are already on the command line
# - positional_number: set to the current positional number
# - unparsed_words: remove all flags, options, and option values for this (sub)command
__prodha_offer_flags_options() {
    local -ir positional_count="${1}"
    positional_number=0

    local was_flag_option_terminator_seen=false
    local is_parsing_option_value=false

    local -ar unparsed_word_indices=("${!unparsed_words[@]}")
    local -i word_index
    for word_index in "${unparsed_word_indices[@]}"; do
        if "${is_parsing_option_value}"; then
            # This word is an option value:
            # Reset marker for next word iff not currently the last word
            [[ "${word_index}" -ne "${unparsed_word_indices[${#unparsed_word_indices[@]} - 1]}" ]] && is_parsing_option_value=false
            unset "unparsed_words[${word_index}]"
            # Do not process this word as a flag or an option
            continue
        fi

        local word="${unparsed_words["${word_index}"]}"
        if ! "${was_flag_option_terminator_seen}"; then
            case "${word}" in
            --)
                unset "unparsed_words[${word_index}]"
                # by itself -- is a flag/option terminator, but if it is the last word, it is the start of a completion
                if [[ "${word_index}" -ne "${unparsed_word_indices[${#unparsed_word_indices[@]} - 1]}" ]]; then
                    was_flag_option_terminator_seen=true
                fi
                continue
                ;;
            -*)
                # ${word} is a flag or an option
                # If ${word} is an option, mark that the next word to be parsed is an option value
                local option
                for option in "${repeating_options[@]}" "${non_repeating_options[@]}"; do
                    [[ "${word}" = "${option}" ]] && is_parsing_option_value=true && break
                done

                # Remove ${word} from ${non_repeating_flags} or ${non_repeating_options} so it isn't offered again
                local not_found=true
                local -i index
                for index in "${!non_repeating_flags[@]}"; do
                    if [[ "${non_repeating_flags[${index}]}" = "${word}" ]]; then
                        unset "non_repeating_flags[${index}]"
                        non_repeating_flags=("${non_repeating_flags[@]}")
                        not_found=false
                        break
                    fi
                done
                if "${not_found}"; then
                    for index in "${!non_repeating_flags[@]}"; do
                        if [[ "${non_repeating_flags[${index}]}" = "${word}" ]]; then
                            unset "non_repeating_flags[${index}]"
                            non_repeating_flags=("${non_repeating_flags[@]}")
                            break
                        fi
                    done
                fi
                unset "unparsed_words[${word_index}]"
                continue
                ;;
            esac
        fi

        # ${word} is neither a flag, nor an option, nor an option value
        if [[ "${positional_number}" -lt "${positional_count}" || "${positional_count}" -lt 0 ]]; then
            # ${word} is a positional
            ((positional_number++))
            unset "unparsed_words[${word_index}]"
        else
            if [[ -z "${word}" ]]; then
                # Could be completing a flag, option, or subcommand
                positional_number=-1
            else
                # ${word} is a subcommand or invalid, so stop processing this (sub)command
                positional_number=-2
            fi
            break
        fi
    done

    unparsed_words=("${unparsed_words[@]}")

    if\
        ! "${was_flag_option_terminator_seen}"\
        && ! "${is_parsing_option_value}"\
        && [[ ("${cur}" = -* && "${positional_number}" -ge 0) || "${positional_number}" -eq -1 ]]
    then
        COMPREPLY+=($(compgen -W "${repeating_flags[*]} ${non_repeating_flags[*]} ${repeating_options[*]} ${non_repeating_options[*]}" -- "${cur}"))
    fi
}

__prodha_add_completions() {
    local completion
    while IFS='' read -r completion; do
        COMPREPLY+=("${completion}")
    done < <(IFS=$'\n' compgen "${@}" -- "${cur}")
}

__prodha_custom_complete() {
    if [[ -n "${cur}" || -z ${COMP_WORDS[${COMP_CWORD}]} || "${COMP_LINE:${COMP_POINT}:1}" != ' ' ]]; then
        local -ar words=("${COMP_WORDS[@]}")
    else
        local -ar words=("${COMP_WORDS[@]::${COMP_CWORD}}" '' "${COMP_WORDS[@]:${COMP_CWORD}}")
    fi

    "${COMP_WORDS[0]}" "${@}" "${words[@]}"
}

_prodha() {
    local state
    state="$(shopt -p;shopt -po)"
    trap "${state//$'\n'/;}" RETURN
    shopt -s extglob
    set +o history +o posix

    local -xr SAP_SHELL=bash
    local -x SAP_SHELL_VERSION
    SAP_SHELL_VERSION="$(IFS='.';printf %s "${BASH_VERSINFO[*]}")"
    local -r SAP_SHELL_VERSION

    local -r cur="${2}"
    local -r prev="${3}"

    local -i positional_number
    local -a unparsed_words=("${COMP_WORDS[@]:1:${COMP_CWORD}}")

    local -a repeating_flags=()
    local -a non_repeating_flags=(--version -h --help)
    local -a repeating_options=()
    local -a non_repeating_options=()
    __prodha_offer_flags_options 0

    # Offer subcommand / subcommand argument completions
    local -r subcommand="${unparsed_words[0]}"
    unset 'unparsed_words[0]'
    unparsed_words=("${unparsed_words[@]}")
    case "${subcommand}" in
    status|doctor|history|log|find|bundle|console|restart|transfer|maintenance|pause|resume|snapshot|reinit|failover|confirm|discard-loss|survive|rejoin|setup|validate|activate|deactivate|config|member|region|token|key|certificate|demo|bench|run|reload|help)
        # Offer subcommand argument completions
        "_prodha_${subcommand}"
        ;;
    *)
        # Offer subcommand completions
        COMPREPLY+=($(compgen -W 'status doctor history log find bundle console restart transfer maintenance pause resume snapshot reinit failover confirm discard-loss survive rejoin setup validate activate deactivate config member region token key certificate demo bench run reload help' -- "${cur}"))
        ;;
    esac
}

_prodha_status() {
    repeating_flags=()
    non_repeating_flags=(--no-color --watch -w --all -a --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o --wait)
    __prodha_offer_flags_options 0

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion status -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--wait')
        return
        ;;
    esac
}

_prodha_doctor() {
    repeating_flags=()
    non_repeating_flags=(--no-color --all -a --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o)
    __prodha_offer_flags_options 0

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion doctor -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    esac
}

_prodha_history() {
    repeating_flags=()
    non_repeating_flags=(--no-color --loss --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o --region -n --limit --since)
    __prodha_offer_flags_options 0

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion history -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion history -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '-n'|'--limit')
        return
        ;;
    '--since')
        return
        ;;
    esac
}

_prodha_log() {
    repeating_flags=()
    non_repeating_flags=(--follow -f --incident --no-color --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--from --to -n --limit --region --of --data-dir --since --config --cacert --cert --key --timeout --output -o)
    __prodha_offer_flags_options 0

    # Offer option value completions
    case "${prev}" in
    '--from')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion log -- --from "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--to')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion log -- --to "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '-n'|'--limit')
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion log -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--of')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion log -- --of "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--data-dir')
        __prodha_add_completions -d
        return
        ;;
    '--since')
        return
        ;;
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion log -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    esac
}

_prodha_find() {
    repeating_flags=()
    non_repeating_flags=(--no-color --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o)
    __prodha_offer_flags_options 1

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion find -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    esac
}

_prodha_bundle() {
    repeating_flags=()
    non_repeating_flags=(--no-color --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--file --log-entries --config --cacert --cert --key --timeout --output -o)
    __prodha_offer_flags_options 0

    # Offer option value completions
    case "${prev}" in
    '--file')
        return
        ;;
    '--log-entries')
        return
        ;;
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion bundle -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    esac
}

_prodha_console() {
    repeating_flags=()
    non_repeating_flags=(--keep-going --no-color --version -h --help)
    repeating_options=(-c --command --peer)
    non_repeating_options=(--transcript --config --cacert --cert --key --timeout --output -o)
    __prodha_offer_flags_options 1

    # Offer option value completions
    case "${prev}" in
    '-c'|'--command')
        return
        ;;
    '--transcript')
        __prodha_add_completions -f
        return
        ;;
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion console -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    esac

    # Offer positional completions
    case "${positional_number}" in
    1)
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion console -- positional@0 "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    esac
}

_prodha_restart() {
    repeating_flags=()
    non_repeating_flags=(--all --dry-run --yes -y --force --no-color --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--region --run --nodeos-config --stop --restart --restart-peer --wait --self --config --cacert --cert --key --timeout --output -o)
    __prodha_offer_flags_options 2

    # Offer option value completions
    case "${prev}" in
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion restart -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--run')
        return
        ;;
    '--nodeos-config')
        __prodha_add_completions -o plusdirs -fX '!*.@(ini)'
        return
        ;;
    '--stop')
        return
        ;;
    '--restart')
        return
        ;;
    '--restart-peer')
        return
        ;;
    '--wait')
        return
        ;;
    '--self')
        return
        ;;
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion restart -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    esac

    # Offer positional completions
    case "${positional_number}" in
    1)
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion restart -- positional@0 "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    2)
        __prodha_add_completions -W 'nodeos'$'\n''peer'$'\n''both'
        return
        ;;
    esac
}

_prodha_transfer() {
    repeating_flags=()
    non_repeating_flags=(--now --no-color --yes -y --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--to --site --config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options 1

    # Offer option value completions
    case "${prev}" in
    '--to')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion transfer -- --to "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--site')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion transfer -- --site "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion transfer -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion transfer -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac

    # Offer positional completions
    case "${positional_number}" in
    1)
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion transfer -- positional@0 "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    esac
}

_prodha_maintenance() {
    repeating_flags=()
    non_repeating_flags=(--now --no-color --yes -y --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options 2

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion maintenance -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion maintenance -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac

    # Offer positional completions
    case "${positional_number}" in
    1)
        __prodha_add_completions -W 'on'$'\n''off'
        return
        ;;
    2)
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion maintenance -- positional@1 "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    esac
}

_prodha_pause() {
    repeating_flags=()
    non_repeating_flags=(--no-color --yes -y --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options 0

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion pause -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion pause -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac
}

_prodha_resume() {
    repeating_flags=()
    non_repeating_flags=(--no-color --yes -y --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options 0

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion resume -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion resume -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac
}

_prodha_snapshot() {
    repeating_flags=()
    non_repeating_flags=(--list --force --if-first --no-color --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--keep --self --config --cacert --cert --key --timeout --output -o)
    __prodha_offer_flags_options 1

    # Offer option value completions
    case "${prev}" in
    '--keep')
        return
        ;;
    '--self')
        return
        ;;
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion snapshot -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    esac

    # Offer positional completions
    case "${positional_number}" in
    1)
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion snapshot -- positional@0 "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    esac
}

_prodha_reinit() {
    repeating_flags=()
    non_repeating_flags=(--dry-run --yes -y --allow-leader --replace-block-log --force --if-dirty --no-color --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--from --nodeos-url --nodeos-config --nodeos-command --stop --restart --wait --self --config --cacert --cert --key --timeout --output -o)
    __prodha_offer_flags_options 1

    # Offer option value completions
    case "${prev}" in
    '--from')
        __prodha_add_completions -f
        return
        ;;
    '--nodeos-url')
        return
        ;;
    '--nodeos-config')
        __prodha_add_completions -o plusdirs -fX '!*.@(ini)'
        return
        ;;
    '--nodeos-command')
        return
        ;;
    '--stop')
        return
        ;;
    '--restart')
        return
        ;;
    '--wait')
        return
        ;;
    '--self')
        return
        ;;
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion reinit -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    esac

    # Offer positional completions
    case "${positional_number}" in
    1)
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion reinit -- positional@0 "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    esac
}

_prodha_failover() {
    repeating_flags=()
    non_repeating_flags=(--dry-run --force --own-branch --accept-loss --accept-faults --old-region-stopped --drill --resume --rollback --now --verbose -v --no-color --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--region --confirm --reason --config --cacert --cert --key --timeout --output -o)
    __prodha_offer_flags_options 0

    # Offer option value completions
    case "${prev}" in
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion failover -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--confirm')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion failover -- --confirm "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion failover -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    esac
}

_prodha_confirm() {
    repeating_flags=()
    non_repeating_flags=(--old-producer-stopped --key-stolen --accept-loss --no-color --yes -y --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options 0

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion confirm -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion confirm -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac
}

_prodha_discard-loss() {
    repeating_flags=()
    non_repeating_flags=(--no-color --yes -y --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options 1

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion discard-loss -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion discard-loss -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac
}

_prodha_survive() {
    repeating_flags=()
    non_repeating_flags=(--force --old-producer-stopped --key-stolen --accept-loss --no-color --yes -y --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--confirm --config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options 0

    # Offer option value completions
    case "${prev}" in
    '--confirm')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion survive -- --confirm "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion survive -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion survive -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac
}

_prodha_rejoin() {
    repeating_flags=()
    non_repeating_flags=(--no-color --yes -y --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--wait --config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options 1

    # Offer option value completions
    case "${prev}" in
    '--wait')
        return
        ;;
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion rejoin -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion rejoin -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac

    # Offer positional completions
    case "${positional_number}" in
    1)
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion rejoin -- positional@0 "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    esac
}

_prodha_setup() {
    repeating_flags=()
    non_repeating_flags=(--ssh --savanna --sole-producer --start --services --remote-clients --remote-prometheus --dry-run --yes -y --version -h --help)
    repeating_options=(--nodeos-config --nodeos-script --nodeos-arguments --accept --witness --p2p-peer --queue --keep-key)
    non_repeating_options=(--nodeos-url --nodeos-version --finalizer-permission --name --add-peer --replace --token-file --add-region --remove-region --queue-name --queue-password --queue-ca --install --nodeos-user --restart --new-key --new-finalizer-key --directory --output -o)
    __prodha_offer_flags_options -1

    # Offer option value completions
    case "${prev}" in
    '--nodeos-config')
        __prodha_add_completions -o plusdirs -fX '!*.@(ini)'
        return
        ;;
    '--nodeos-script')
        __prodha_add_completions -f
        return
        ;;
    '--nodeos-arguments')
        return
        ;;
    '--nodeos-url')
        return
        ;;
    '--nodeos-version')
        return
        ;;
    '--finalizer-permission')
        return
        ;;
    '--accept')
        __prodha_add_completions -W 'closed-http'$'\n''open-api'$'\n''public-info'$'\n''finalizer-host'$'\n''real-keosd'$'\n''host-network'$'\n''all-keys'$'\n''nodeos-errors'$'\n''unchecked-keys'$'\n''plain-queue'$'\n''unused-key'$'\n''removed-peer'
        return
        ;;
    '--name')
        return
        ;;
    '--witness')
        return
        ;;
    '--add-peer')
        return
        ;;
    '--replace')
        return
        ;;
    '--token-file')
        __prodha_add_completions -f
        return
        ;;
    '--add-region')
        return
        ;;
    '--remove-region')
        return
        ;;
    '--p2p-peer')
        return
        ;;
    '--queue')
        return
        ;;
    '--queue-name')
        return
        ;;
    '--queue-password')
        __prodha_add_completions -f
        return
        ;;
    '--queue-ca')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--install')
        __prodha_add_completions -o plusdirs -fX '!*.@(tar)'
        return
        ;;
    '--nodeos-user')
        return
        ;;
    '--restart')
        return
        ;;
    '--new-key')
        __prodha_add_completions -f
        return
        ;;
    '--keep-key')
        return
        ;;
    '--new-finalizer-key')
        return
        ;;
    '--directory')
        __prodha_add_completions -d
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'
        return
        ;;
    esac
}

_prodha_validate() {
    repeating_flags=()
    non_repeating_flags=(--live --version -h --help)
    repeating_options=(--nodeos-config)
    non_repeating_options=(--self --user --timeout --cacert --cert --key --output -o)
    __prodha_offer_flags_options -1

    # Offer option value completions
    case "${prev}" in
    '--nodeos-config')
        __prodha_add_completions -o plusdirs -fX '!*.@(ini)'
        return
        ;;
    '--self')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion validate -- --self "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--user')
        return
        ;;
    '--timeout')
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'
        return
        ;;
    esac

    # Offer positional completions
    case "${positional_number}" in
    *)
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    esac
}

_prodha_activate() {
    repeating_flags=()
    non_repeating_flags=(--force --old-producer-stopped --key-stolen --accept-loss --no-color --yes -y --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--take-over --config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options 0

    # Offer option value completions
    case "${prev}" in
    '--take-over')
        return
        ;;
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion activate -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion activate -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac
}

_prodha_deactivate() {
    repeating_flags=()
    non_repeating_flags=(--no-color --yes -y --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options 0

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion deactivate -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion deactivate -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac
}

_prodha_config() {
    repeating_flags=()
    non_repeating_flags=(--version -h --help)
    repeating_options=()
    non_repeating_options=()
    __prodha_offer_flags_options 0

    # Offer subcommand / subcommand argument completions
    local -r subcommand="${unparsed_words[0]}"
    unset 'unparsed_words[0]'
    unparsed_words=("${unparsed_words[@]}")
    case "${subcommand}" in
    show|set|unset|edit)
        # Offer subcommand argument completions
        "_prodha_config_${subcommand}"
        ;;
    *)
        # Offer subcommand completions
        COMPREPLY+=($(compgen -W 'show set unset edit' -- "${cur}"))
        ;;
    esac
}

_prodha_config_show() {
    repeating_flags=()
    non_repeating_flags=(--no-color --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o)
    __prodha_offer_flags_options 0

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion config show -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    esac
}

_prodha_config_set() {
    repeating_flags=()
    non_repeating_flags=(--dry-run --no-color --yes -y --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options -1

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion config set -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion config set -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac

    # Offer positional completions
    case "${positional_number}" in
    *)
        __prodha_add_completions -W 'logging_level'$'\n''heart_beat_interval_ms'$'\n''leadership_expiry_ms'$'\n''election_timeout_lower_bound_ms'$'\n''election_timeout_upper_bound_ms'$'\n''snapshot_distance'$'\n''preferred_site'$'\n''return_home_after_ms'$'\n''max_clock_drift'$'\n''return_gate_ms'$'\n''nodeos.p2p.peers'$'\n''nodeos.finalizer.delay_s'$'\n''amqp.queue_size'$'\n''amqp.ack_mode'$'\n''amqp.retry_interval_us'$'\n''amqp.retry_timeout_us'$'\n''amqp.heartbeat_s'$'\n''amqp.reply_format'
        return
        ;;
    esac
}

_prodha_config_unset() {
    repeating_flags=()
    non_repeating_flags=(--dry-run --no-color --yes -y --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options -1

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion config unset -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion config unset -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac

    # Offer positional completions
    case "${positional_number}" in
    *)
        __prodha_add_completions -W 'logging_level'$'\n''heart_beat_interval_ms'$'\n''leadership_expiry_ms'$'\n''election_timeout_lower_bound_ms'$'\n''election_timeout_upper_bound_ms'$'\n''snapshot_distance'$'\n''preferred_site'$'\n''return_home_after_ms'$'\n''max_clock_drift'$'\n''return_gate_ms'$'\n''nodeos.p2p.peers'$'\n''nodeos.finalizer.delay_s'$'\n''amqp.queue_size'$'\n''amqp.ack_mode'$'\n''amqp.retry_interval_us'$'\n''amqp.retry_timeout_us'$'\n''amqp.heartbeat_s'$'\n''amqp.reply_format'
        return
        ;;
    esac
}

_prodha_config_edit() {
    repeating_flags=()
    non_repeating_flags=(--dry-run --no-color --yes -y --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options 0

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion config edit -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion config edit -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac
}

_prodha_member() {
    repeating_flags=()
    non_repeating_flags=(--version -h --help)
    repeating_options=()
    non_repeating_options=()
    __prodha_offer_flags_options 0

    # Offer subcommand / subcommand argument completions
    local -r subcommand="${unparsed_words[0]}"
    unset 'unparsed_words[0]'
    unparsed_words=("${unparsed_words[@]}")
    case "${subcommand}" in
    list|add|remove|replace|set)
        # Offer subcommand argument completions
        "_prodha_member_${subcommand}"
        ;;
    *)
        # Offer subcommand completions
        COMPREPLY+=($(compgen -W 'list add remove replace set' -- "${cur}"))
        ;;
    esac
}

_prodha_member_list() {
    repeating_flags=()
    non_repeating_flags=(--no-color --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o --region)
    __prodha_offer_flags_options 0

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion member list -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion member list -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    esac
}

_prodha_member_add() {
    repeating_flags=()
    non_repeating_flags=(--witness --force --no-color --yes -y --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--api --site --certificate-name --wait --config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options 2

    # Offer option value completions
    case "${prev}" in
    '--api')
        return
        ;;
    '--site')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion member add -- --site "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--certificate-name')
        return
        ;;
    '--wait')
        return
        ;;
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion member add -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion member add -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac
}

_prodha_member_remove() {
    repeating_flags=()
    non_repeating_flags=(--force --now --no-color --yes -y --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options 1

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion member remove -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion member remove -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac

    # Offer positional completions
    case "${positional_number}" in
    1)
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion member remove -- positional@0 "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    esac
}

_prodha_member_replace() {
    repeating_flags=()
    non_repeating_flags=(--witness --force --now --no-color --yes -y --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--api --site --certificate-name --wait --config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options 3

    # Offer option value completions
    case "${prev}" in
    '--api')
        return
        ;;
    '--site')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion member replace -- --site "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--certificate-name')
        return
        ;;
    '--wait')
        return
        ;;
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion member replace -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion member replace -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac

    # Offer positional completions
    case "${positional_number}" in
    1)
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion member replace -- positional@0 "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    esac
}

_prodha_member_set() {
    repeating_flags=()
    non_repeating_flags=(--witness --no-witness --force --now --no-color --yes -y --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--site --address --api --config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options 1

    # Offer option value completions
    case "${prev}" in
    '--site')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion member set -- --site "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--address')
        return
        ;;
    '--api')
        return
        ;;
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion member set -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion member set -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac

    # Offer positional completions
    case "${positional_number}" in
    1)
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion member set -- positional@0 "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    esac
}

_prodha_region() {
    repeating_flags=()
    non_repeating_flags=(--version -h --help)
    repeating_options=()
    non_repeating_options=()
    __prodha_offer_flags_options 0

    # Offer subcommand / subcommand argument completions
    local -r subcommand="${unparsed_words[0]}"
    unset 'unparsed_words[0]'
    unparsed_words=("${unparsed_words[@]}")
    case "${subcommand}" in
    add|remove)
        # Offer subcommand argument completions
        "_prodha_region_${subcommand}"
        ;;
    *)
        # Offer subcommand completions
        COMPREPLY+=($(compgen -W 'add remove' -- "${cur}"))
        ;;
    esac
}

_prodha_region_add() {
    repeating_flags=()
    non_repeating_flags=(--no-color --yes -y --version -h --help)
    repeating_options=(--api --peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options 1

    # Offer option value completions
    case "${prev}" in
    '--api')
        return
        ;;
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion region add -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion region add -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac
}

_prodha_region_remove() {
    repeating_flags=()
    non_repeating_flags=(--no-color --yes -y --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options 1

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion region remove -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion region remove -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac

    # Offer positional completions
    case "${positional_number}" in
    1)
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion region remove -- positional@0 "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    esac
}

_prodha_token() {
    repeating_flags=()
    non_repeating_flags=(--version -h --help)
    repeating_options=()
    non_repeating_options=()
    __prodha_offer_flags_options 0

    # Offer subcommand / subcommand argument completions
    local -r subcommand="${unparsed_words[0]}"
    unset 'unparsed_words[0]'
    unparsed_words=("${unparsed_words[@]}")
    case "${subcommand}" in
    list|add|revoke)
        # Offer subcommand argument completions
        "_prodha_token_${subcommand}"
        ;;
    *)
        # Offer subcommand completions
        COMPREPLY+=($(compgen -W 'list add revoke' -- "${cur}"))
        ;;
    esac
}

_prodha_token_list() {
    repeating_flags=()
    non_repeating_flags=(--no-color --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o)
    __prodha_offer_flags_options 0

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion token list -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    esac
}

_prodha_token_add() {
    repeating_flags=()
    non_repeating_flags=(--read-only --no-color --yes -y --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options 1

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion token add -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion token add -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac
}

_prodha_token_revoke() {
    repeating_flags=()
    non_repeating_flags=(--no-color --yes -y --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--config --cacert --cert --key --timeout --output -o --region --reason)
    __prodha_offer_flags_options 1

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion token revoke -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    '--region')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion token revoke -- --region "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--reason')
        return
        ;;
    esac
}

_prodha_key() {
    repeating_flags=()
    non_repeating_flags=(--version -h --help)
    repeating_options=()
    non_repeating_options=()
    __prodha_offer_flags_options 0

    # Offer subcommand / subcommand argument completions
    local -r subcommand="${unparsed_words[0]}"
    unset 'unparsed_words[0]'
    unparsed_words=("${unparsed_words[@]}")
    case "${subcommand}" in
    add|prune)
        # Offer subcommand argument completions
        "_prodha_key_${subcommand}"
        ;;
    *)
        # Offer subcommand completions
        COMPREPLY+=($(compgen -W 'add prune' -- "${cur}"))
        ;;
    esac
}

_prodha_key_add() {
    repeating_flags=()
    non_repeating_flags=(--force --no-color --version -h --help)
    repeating_options=(--peer)
    non_repeating_options=(--restart --nodeos-config --reload --self --wait --config --cacert --cert --key --timeout --output -o)
    __prodha_offer_flags_options 1

    # Offer option value completions
    case "${prev}" in
    '--restart')
        return
        ;;
    '--nodeos-config')
        __prodha_add_completions -o plusdirs -fX '!*.@(ini)'
        return
        ;;
    '--reload')
        return
        ;;
    '--self')
        return
        ;;
    '--wait')
        return
        ;;
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion key add -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    esac

    # Offer positional completions
    case "${positional_number}" in
    1)
        __prodha_add_completions -f
        return
        ;;
    esac
}

_prodha_key_prune() {
    repeating_flags=()
    non_repeating_flags=(--no-color --version -h --help)
    repeating_options=(--keep --peer)
    non_repeating_options=(--nodeos-config --reload --self --wait --config --cacert --cert --key --timeout --output -o)
    __prodha_offer_flags_options 0

    # Offer option value completions
    case "${prev}" in
    '--keep')
        return
        ;;
    '--nodeos-config')
        __prodha_add_completions -o plusdirs -fX '!*.@(ini)'
        return
        ;;
    '--reload')
        return
        ;;
    '--self')
        return
        ;;
    '--wait')
        return
        ;;
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--peer')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion key prune -- --peer "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--cacert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--cert')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|crt)'
        return
        ;;
    '--key')
        __prodha_add_completions -o plusdirs -fX '!*.@(pem|key)'
        return
        ;;
    '--timeout')
        return
        ;;
    '--output'|'-o')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''yaml'$'\n''tsv'
        return
        ;;
    esac
}

_prodha_certificate() {
    repeating_flags=()
    non_repeating_flags=(--all --authority --version -h --help)
    repeating_options=()
    non_repeating_options=(--directory --days)
    __prodha_offer_flags_options 1

    # Offer option value completions
    case "${prev}" in
    '--directory')
        __prodha_add_completions -d
        return
        ;;
    '--days')
        return
        ;;
    esac
}

_prodha_demo() {
    repeating_flags=()
    non_repeating_flags=(--sole-producer --sites --no-kill --once --no-color --version -h --help)
    repeating_options=()
    non_repeating_options=(--nodeos --directory --duration --kill-every --block-interval-ms)
    __prodha_offer_flags_options 0

    # Offer option value completions
    case "${prev}" in
    '--nodeos')
        __prodha_add_completions -f
        return
        ;;
    '--directory')
        __prodha_add_completions -d
        return
        ;;
    '--duration')
        return
        ;;
    '--kill-every')
        return
        ;;
    '--block-interval-ms')
        return
        ;;
    esac
}

_prodha_bench() {
    repeating_flags=()
    non_repeating_flags=(--version -h --help)
    repeating_options=()
    non_repeating_options=(--only --peers --rounds --sizes --clients --seconds --kills --pace --entries --busy --readers --etcd --beside --directory --output)
    __prodha_offer_flags_options 0

    # Offer option value completions
    case "${prev}" in
    '--only')
        return
        ;;
    '--peers')
        return
        ;;
    '--rounds')
        return
        ;;
    '--sizes')
        return
        ;;
    '--clients')
        return
        ;;
    '--seconds')
        return
        ;;
    '--kills')
        return
        ;;
    '--pace')
        return
        ;;
    '--entries')
        return
        ;;
    '--busy')
        return
        ;;
    '--readers')
        return
        ;;
    '--etcd')
        __prodha_add_completions -f
        return
        ;;
    '--beside')
        __prodha_add_completions -f
        return
        ;;
    '--directory')
        __prodha_add_completions -d
        return
        ;;
    '--output')
        __prodha_add_completions -W 'table'$'\n''json'$'\n''svg'
        return
        ;;
    esac
}

_prodha_run() {
    repeating_flags=()
    non_repeating_flags=(--version -h --help)
    repeating_options=()
    non_repeating_options=(--config --self --data-dir)
    __prodha_offer_flags_options 0

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    '--self')
        __prodha_add_completions -W "$(__prodha_custom_complete ---completion run -- --self "${COMP_CWORD}" "$(__prodha_cursor_index_in_current_word)")"
        return
        ;;
    '--data-dir')
        __prodha_add_completions -d
        return
        ;;
    esac
}

_prodha_reload() {
    repeating_flags=()
    non_repeating_flags=(--version -h --help)
    repeating_options=()
    non_repeating_options=(--config)
    __prodha_offer_flags_options 1

    # Offer option value completions
    case "${prev}" in
    '--config')
        __prodha_add_completions -o plusdirs -fX '!*.@(json|yaml|yml)'
        return
        ;;
    esac
}

_prodha_help() {
    repeating_flags=()
    non_repeating_flags=(--version)
    repeating_options=()
    non_repeating_options=()
    __prodha_offer_flags_options -1
}

complete -o filenames -F _prodha prodha
