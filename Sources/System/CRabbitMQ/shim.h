// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// Use only what librabbitmq 0.10 has, the version of Ubuntu 22.04. Its headers moved in 0.12.
#if __has_include(<rabbitmq-c/amqp.h>)
#include <rabbitmq-c/amqp.h>
#include <rabbitmq-c/framing.h>
#include <rabbitmq-c/ssl_socket.h>
#include <rabbitmq-c/tcp_socket.h>
#else
#include <amqp.h>
#include <amqp_framing.h>
#include <amqp_ssl_socket.h>
#include <amqp_tcp_socket.h>
#endif
#include <dlfcn.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>

// Swift does not import macros with casts.
static const amqp_method_number_t crabbitmq_basic_deliver = AMQP_BASIC_DELIVER_METHOD;
static const amqp_method_number_t crabbitmq_basic_cancel = AMQP_BASIC_CANCEL_METHOD;
static const amqp_method_number_t crabbitmq_basic_ack = AMQP_BASIC_ACK_METHOD;
static const amqp_method_number_t crabbitmq_basic_nack = AMQP_BASIC_NACK_METHOD;
static const amqp_method_number_t crabbitmq_basic_get_empty = AMQP_BASIC_GET_EMPTY_METHOD;
static const amqp_method_number_t crabbitmq_basic_return = AMQP_BASIC_RETURN_METHOD;
static const amqp_method_number_t crabbitmq_queue_declare = AMQP_QUEUE_DECLARE_METHOD;
static const amqp_method_number_t crabbitmq_queue_declare_ok = AMQP_QUEUE_DECLARE_OK_METHOD;
static const amqp_method_number_t crabbitmq_channel_close = AMQP_CHANNEL_CLOSE_METHOD;
static const amqp_method_number_t crabbitmq_channel_close_ok = AMQP_CHANNEL_CLOSE_OK_METHOD;
static const amqp_method_number_t crabbitmq_connection_close = AMQP_CONNECTION_CLOSE_METHOD;
static const amqp_method_number_t crabbitmq_connection_close_ok = AMQP_CONNECTION_CLOSE_OK_METHOD;
static const amqp_method_number_t crabbitmq_connection_blocked = AMQP_CONNECTION_BLOCKED_METHOD;
static const amqp_method_number_t crabbitmq_connection_unblocked = AMQP_CONNECTION_UNBLOCKED_METHOD;

static inline amqp_table_entry_t crabbitmq_yes(const char *key) {
    amqp_table_entry_t entry;
    entry.key = amqp_cstring_bytes(key);
    entry.value.kind = AMQP_FIELD_KIND_BOOLEAN;
    entry.value.value.boolean = 1;
    return entry;
}

/// Logs in by user and password. (Swift cannot call a function of varying arguments.) Asks the broker to tell when it
/// cancels a consumer and when it blocks the connection. `name` is what the broker's own tools show.
static inline amqp_rpc_reply_t crabbitmq_login(
    amqp_connection_state_t state, const char *vhost, int heartbeat_s, const char *user, const char *password,
    const char *name) {
    amqp_table_entry_t capabilities[] = {
        crabbitmq_yes("consumer_cancel_notify"), crabbitmq_yes("connection.blocked")};
    amqp_table_entry_t properties[2];
    amqp_table_t table = {2, properties};
    properties[0].key = amqp_cstring_bytes("capabilities");
    properties[0].value.kind = AMQP_FIELD_KIND_TABLE;
    properties[0].value.value.table.num_entries = 2;
    properties[0].value.value.table.entries = capabilities;
    properties[1].key = amqp_cstring_bytes("connection_name");
    properties[1].value.kind = AMQP_FIELD_KIND_UTF8;
    properties[1].value.value.bytes = amqp_cstring_bytes(name);
    return amqp_login_with_properties(
        state, vhost, 1, AMQP_DEFAULT_FRAME_SIZE, heartbeat_s, &table, AMQP_SASL_METHOD_PLAIN, user, password);
}

/// A function of the OpenSSL that librabbitmq is linked to, whichever version that is; NULL if there is none.
static inline void *crabbitmq_openssl(const char *name) {
    void *program = dlopen(NULL, RTLD_LAZY);
    if (program == NULL) return NULL;
    void *function = dlsym(program, name);
    dlclose(program);
    return function;
}

/// Has a key that needs a passphrase refused. Without this OpenSSL asks for it at the terminal, and waits. 0: it cannot.
static inline int crabbitmq_refuse_passphrase(amqp_socket_t *socket) {
    void (*set)(void *, void *) = (void (*)(void *, void *))crabbitmq_openssl("SSL_CTX_set_default_passwd_cb_userdata");
    void *context = amqp_ssl_socket_get_context(socket);
    if (set == NULL || context == NULL) return 0;
    set(context, (void *)"");
    return 1;
}

/// Has the broker's certificate checked for this IP address. librabbitmq compares DNS names only, so OpenSSL does it with the
/// rest of the verification. 0: it cannot.
static inline int crabbitmq_expect_ip_address(amqp_socket_t *socket, const char *address) {
    void *(*parameters)(void *) = (void *(*)(void *))crabbitmq_openssl("SSL_CTX_get0_param");
    int (*set)(void *, const char *) = (int (*)(void *, const char *))crabbitmq_openssl("X509_VERIFY_PARAM_set1_ip_asc");
    void *context = amqp_ssl_socket_get_context(socket);
    return parameters != NULL && set != NULL && context != NULL && set(parameters(context), address) == 1;
}

/// OpenSSL's info callback. It names the expected host in the handshake (SNI), in place of the IP address that librabbitmq has set.
static inline void crabbitmq_send_name(void *connection, int where, int value) {
    enum { handshake_start = 0x10, set_tlsext_hostname = 55 };  // From OpenSSL's ssl.h.
    if (where != handshake_start) return;
    void *(*parameters)(void *) = (void *(*)(void *))crabbitmq_openssl("SSL_get0_param");
    char *(*host)(void *, int) = (char *(*)(void *, int))crabbitmq_openssl("X509_VERIFY_PARAM_get0_host");
    long (*control)(void *, int, long, void *) = (long (*)(void *, int, long, void *))crabbitmq_openssl("SSL_ctrl");
    if (parameters != NULL && host != NULL && control != NULL) {
        control(connection, set_tlsext_hostname, 0, host(parameters(connection), 0));
    }
}

/// Has the broker's certificate checked for this name, whichever of its IP addresses is dialled. 0: it cannot.
static inline int crabbitmq_expect_name(amqp_socket_t *socket, const char *name) {
    void *(*parameters)(void *) = (void *(*)(void *))crabbitmq_openssl("SSL_CTX_get0_param");
    int (*set)(void *, const char *, size_t) = (int (*)(void *, const char *, size_t))crabbitmq_openssl("X509_VERIFY_PARAM_set1_host");
    void (*observe)(void *, void *) = (void (*)(void *, void *))crabbitmq_openssl("SSL_CTX_set_info_callback");
    void *context = amqp_ssl_socket_get_context(socket);
    if (parameters == NULL || set == NULL || observe == NULL || context == NULL) return 0;
    observe(context, (void *)crabbitmq_send_name);
    return name[0] != 0 && set(parameters(context), name, 0) == 1;
}

/// What a thread that polls a broker's socket is woken by; -1: see errno.
static inline int crabbitmq_eventfd(void) { return eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK); }

/// What ps and gdb show for the calling thread, at most 15 bytes.
static inline void crabbitmq_name_thread(const char *name) { prctl(PR_SET_NAME, name, 0, 0, 0); }
