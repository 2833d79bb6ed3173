name: Try the package
description: Installs, runs and removes the package and the archive on the runner itself.
inputs:
  artifact:
    description: The artifact that has both, and their SHA256SUMS.
    required: true
runs:
  using: composite
  steps:
    - uses: actions/download-artifact@v4
      with:
        name: ${{ inputs.artifact }}
        path: ${{ runner.temp }}/package
    - name: Install the package, and run the demo
      shell: bash
      working-directory: ${{ runner.temp }}/package
      run: |
        sha256sum --check SHA256SUMS
        sudo apt-get update
        sudo apt-get install -y ./prodha_*.deb
        prodha demo --duration 30
    - name: Run three peers under systemd
      shell: bash
      run: |
        sudo tee /etc/prodha/group.yaml << END
        region: east
        is_active_raft_cluster: true
        leader_election_quorum_size: 2
        peers:
          - {id: 1, address: "127.0.0.1:8981", api: "127.0.0.1:9981"}
          - {id: 2, address: "127.0.0.1:8982", api: "127.0.0.1:9982"}
          - {id: 3, address: "127.0.0.1:8983", api: "127.0.0.1:9983"}
        END
        for peer in 1 2 3; do sudo systemctl start "prodha@$peer"; done
        timeout 60 sh -c 'until sudo prodha status | grep "leads, 3 of 3 up"; do sleep 1; done'
        sudo apt-get purge -y prodha
    - name: Install and remove the archive
      shell: bash
      working-directory: ${{ runner.temp }}/package
      run: |
        tar -xf prodha-*.tar.gz
        sudo prodha-*/install
        /usr/local/bin/prodha --version
        sudo prodha-*/install --uninstall
