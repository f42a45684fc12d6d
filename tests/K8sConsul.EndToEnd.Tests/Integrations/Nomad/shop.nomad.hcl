# Each caller appends the status of its requests to a file in /alloc/data. A request without a response gives an empty line.
variable "release" { default = "1" }
variable "edge_network" { default = "bridge" }
variable "ca_file" {}

locals {
  call = "call() { echo $(curl -sk -m 20 -D - -o /dev/null $2 $3 | head -n 1 | cut -d ' ' -f 2) >>/alloc/data/$1; }"
}

job "shop" {
  update {
    min_healthy_time = "2s"
  }

  group "api" {
    count          = 2
    shutdown_delay = "5s"
    network { mode = "bridge" }
    service {
      name = "api"
      port = "8080"
      check {
        name     = "alive"
        expose   = true
        type     = "http"
        path     = "/"
        interval = "2s"
        timeout  = "20s"
      }
      connect {
        sidecar_service {}
      }
    }
    task "api" {
      driver = "docker"
      config {
        image = "busybox:1.36"
        init  = true
        args  = ["sh", "-c", "echo ${var.release} >/local/index.html; exec httpd -f -p 127.0.0.1:8080 -h /local"]
      }
    }
  }

  group "web" {
    network { mode = "bridge" }
    service {
      name = "web"
      connect {
        sidecar_service {
          proxy {
            upstreams {
              destination_name = "api"
              local_bind_port  = 8081
            }
            upstreams {
              destination_name = "billing"
              local_bind_port  = 8082
            }
            config {
              envoy_prometheus_bind_addr = "127.0.0.1:9102"
            }
          }
        }
      }
    }
    task "web" {
      driver = "docker"
      config {
        image      = "tools:1"
        init       = true
        entrypoint = ["sh", "-c"]
        args = [<<-END
          ${local.call}
          while sleep 0.2; do
            call sidecar http://127.0.0.1:8081
            call terminating http://127.0.0.1:8082
            call ingress https://10.99.0.1:8443 -HHost:api.ingress.consul
          done
        END
        ]
      }
    }
  }

  group "clear" {
    network {
      mode = "bridge"
      port "unmapped" { static = 7070 }
    }
    service {
      name = "clear"
      connect {
        sidecar_service {
          proxy {
            transparent_proxy {}
          }
        }
      }
    }
    task "clear" {
      driver = "docker"
      config {
        image      = "tools:1"
        init       = true
        entrypoint = ["sh", "-c"]
        args       = ["${local.call}; while sleep 0.2; do call transparent http://api.virtual.consul; done"]
      }
    }
  }

  group "edge" {
    network {
      mode = var.edge_network
      port "https" { static = 8443 }
    }
    service {
      name = "edge"
      port = "https"
      connect {
        gateway {
          ingress {
            tls { enabled = true }
            listener {
              port     = 8443
              protocol = "http"
              service { name = "api" }
            }
          }
        }
      }
    }
  }

  group "egress" {
    network { mode = "bridge" }
    service {
      name = "egress"
      connect {
        gateway {
          terminating {
            service {
              name    = "billing"
              ca_file = "/certs/ca.pem"
              sni     = "server.dc1.consul"
            }
          }
        }
        sidecar_task {
          config {
            volumes = ["${var.ca_file}:/certs/ca.pem:ro"]
          }
        }
      }
    }
  }
}
