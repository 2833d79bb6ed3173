# For prometheus.yml: how Prometheus comes to the peers. Metrics need a reading token from other machines, and nothing on loopback.
rule_files: [prodha-alerts.yaml]    # a copy of alerts.yaml, beside prometheus.yml; without it, Prometheus starts and never alerts

scrape_configs:
  # One job for each chain, with the peers of all its regions. A second chain gets a job such as prodha-testnet.
  - job_name: prodha
    scrape_interval: 15s
    honor_labels: true    # the rules need the peers' own `region`, also if the targets have such a label
    scheme: https
    tls_config: {ca_file: /etc/prometheus/prodha-ca.pem}
    authorization: {credentials_file: /etc/prometheus/prodha-reader.token}    # the token alone, without its name
    static_configs:
      - targets: ["east1.example.net:9988", "east2.example.net:9988", "east3.example.net:9988"]
      - targets: ["west1.example.net:9988", "west2.example.net:9988", "west3.example.net:9988"]
