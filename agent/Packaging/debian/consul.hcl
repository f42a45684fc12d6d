# The agent reads all .hcl and .json files of this folder in alphabetical order. Put your settings into files of their own, so that
# an upgrade can replace this one. `consul validate /etc/k8s-consul` checks them, and `systemctl enable --now k8s-consul` starts the agent.
# `consul cluster init` and `consul cluster join` write all settings of a secured cluster, and start the agent. The manual's page
# "Production on machines" shows them. The examples below are for a cluster that you set up by hand.

data_dir = "/var/lib/k8s-consul"

# Every agent of a secured cluster:
#
# datacenter = "dc1"
# bind_addr  = "10.0.0.1"
# retry_join = ["10.0.0.1", "10.0.0.2", "10.0.0.3"]
# encrypt    = "the output of consul keygen"
# acl {
#   enabled        = true
#   default_policy = "deny"
# }
# tls {
#   defaults {
#     ca_file         = "/etc/k8s-consul/tls/consul-agent-ca.pem"
#     verify_outgoing = true
#   }
#   internal_rpc { verify_server_hostname = true }
# }

# A server also has:
#
# server           = true
# bootstrap_expect = 3
# auto_encrypt { allow_tls = true }
# backup { path = "/var/lib/k8s-consul-backups" }
# tls {
#   defaults {
#     cert_file = "/etc/k8s-consul/tls/server.pem"
#     key_file  = "/etc/k8s-consul/tls/server-key.pem"
#   }
#   internal_rpc { verify_incoming = true }
# }

# A client agent also has:
#
# auto_encrypt { tls = true }
