# What Consul 1.8.7 lacks or refuses from this provider, and what belongs to one agent.

variable "peer_address" { type = string }

provider "consul" {
  alias      = "peer"
  address    = var.peer_address
  datacenter = "east"
}

resource "consul_acl_role" "identities" {
  name = "identities"
  node_identities {
    node_name  = "web-2"
    datacenter = "dc2"
  }
  node_identities {
    node_name  = "web-1"
    datacenter = "dc1"
  }
  templated_policies {
    template_name = "builtin/service"
    template_variables { name = local.text }
    datacenters = ["dc2", "dc1"]
  }
  templated_policies { template_name = "builtin/dns" }
}

resource "consul_acl_token" "identities" {
  service_identities { service_name = "web" }
  service_identities { service_name = local.text }
  templated_policies {
    template_name = "builtin/service"
    template_variables { name = "web" }
  }
  templated_policies {
    template_name = "builtin/node"
    template_variables { name = "web-1" }
  }
}

resource "consul_acl_binding_rule" "templated" {
  auth_method = consul_acl_auth_method.ci.name
  bind_type   = "templated-policy"
  bind_name   = "builtin/service"
  bind_vars { name = "$${value.job}" }
}

resource "consul_service" "db" {
  name    = "db"
  node    = consul_node.db.name
  port    = 5432
  tags    = [local.text, "primary"]
  meta    = { partition = "seven" }
  weights = { passing = 5, warning = 2 }
  check {
    check_id = "db:health"
    name     = "health"
    notes    = local.text
    status   = "passing"
    http     = "https://db.invalid/health"
    method   = "PUT"
    interval = "1m30s"
    timeout  = "2s"
    header {
      name  = "Accept"
      value = ["text/plain", "application/json"]
    }
  }
}

resource "consul_prepared_query" "db" {
  name         = "db"
  service      = "db"
  tags         = [local.text, "!standby"]
  near         = "_agent"
  only_passing = true
  node_meta    = { namespace = "shop" }
  failover {
    nearest_n   = 2
    datacenters = ["dc9", "dc8"]
  }
  dns { ttl = "90s" }
}

resource "consul_prepared_query" "template" {
  name    = "geo-"
  service = "$${match(1)}"
  template {
    type   = "name_prefix_match"
    regexp = "^geo-(.*)$"
  }
}

resource "consul_agent_service" "cache" {
  name    = "cache"
  address = "192.0.2.3"
  port    = 6379
  tags    = [local.text, "memory"]
}

resource "consul_config_entry_service_defaults" "web" {
  name                     = "web"
  protocol                 = "http"
  meta                     = { namespace = local.text }
  local_request_timeout_ms = 15000
  expose {}
  mesh_gateway { mode = "local" }
  transparent_proxy {
    outbound_listener_port = 15001
    dialed_directly        = false
  }
}

resource "consul_config_entry_service_resolver" "web" {
  name            = consul_config_entry_service_defaults.web.name
  connect_timeout = "${var.revision}s"
  request_timeout = "1m30s"
  subsets {
    name         = "v1"
    filter       = "Service.Meta.version == v1"
    only_passing = true
  }
  failover {
    subset_name = "*"
    targets { datacenter = "dc9" }
    targets { datacenter = "dc8" }
  }
  load_balancer {
    policy = "maglev"
    hash_policies {
      field       = "header"
      field_value = "x-user"
    }
  }
}

resource "consul_config_entry_service_splitter" "web" {
  name = consul_config_entry_service_resolver.web.name
  splits {
    weight  = 100 - 10 * var.revision
    service = "web"

    # The provider writes both blocks even if they are absent, and an import would then find them.
    request_headers { remove = ["x-experiment"] }
    response_headers { remove = ["server"] }
  }
  splits {
    weight  = 10 * var.revision
    service = "web"
    request_headers { set = { x-experiment = "on" } }
    response_headers { remove = ["server"] }
  }
}

resource "consul_config_entry_service_router" "web" {
  name = consul_config_entry_service_splitter.web.name
  routes {
    match {
      http {
        path_prefix = "/${local.text}"
        methods     = ["POST", "GET"]
      }
    }
    destination {
      service_subset  = "v1"
      request_timeout = "10s"
      idle_timeout    = "1m0s"
      num_retries     = 2
      retry_on        = ["reset", "5xx"]
    }
  }
}

resource "consul_config_entry_service_intentions" "web" {
  name = consul_config_entry_service_defaults.web.name
  sources {
    name        = "shop"
    type        = "consul"
    precedence  = 9
    description = local.text
    permissions {
      action = "allow"

      # The provider overwrites path_prefix with path_regex.
      http { path_exact = "/orders" }
    }
  }
  sources {
    name       = "cart"
    type       = "consul"
    precedence = 9
    action     = "deny"
  }
}

resource "consul_config_entry" "mesh" {
  kind        = "mesh"
  name        = "mesh"
  config_json = jsonencode({ TransparentProxy = { MeshDestinationsOnly = var.revision == 1 } })
}

resource "consul_config_entry" "provider" {
  kind = "jwt-provider"
  name = "company"
  config_json = jsonencode({
    Issuer           = local.text
    ClockSkewSeconds = 30
    JSONWebKeySet    = { Local = { Filename = "/etc/keys.json" } }
  })
}

resource "consul_config_entry" "certificate" {
  kind        = "file-system-certificate"
  name        = "shop"
  config_json = jsonencode({ Certificate = "/tls/shop.pem", PrivateKey = "/tls/shop.key" })
}

resource "consul_config_entry" "gateway" {
  kind = "api-gateway"
  name = "edge"
  config_json = jsonencode({
    Listeners = [{ Name = "web", Port = 8081, Protocol = "http" }, { Name = "raw", Port = 8082, Protocol = "tcp" }]
  })
}

resource "consul_config_entry" "http_route" {
  kind = "http-route"
  name = "web"
  config_json = jsonencode({
    Parents = [{ Kind = "api-gateway", Name = consul_config_entry.gateway.name, SectionName = "web" }]
    Rules = [{
      Matches  = [{ Path = { Match = "prefix", Value = "/${local.text}" } }]
      Services = [{ Name = consul_config_entry_service_defaults.web.name, Weight = 1 }]
    }]
  })
}

resource "consul_config_entry" "tcp_route" {
  kind = "tcp-route"
  name = "smtp"
  config_json = jsonencode({
    Parents  = [{ Kind = "api-gateway", Name = consul_config_entry.gateway.name, SectionName = "raw" }]
    Services = [{ Name = consul_config_entry.smtp.name }]
  })
}

resource "consul_peering_token" "west" {
  provider  = consul.peer
  peer_name = "west"
}

resource "consul_peering" "east" {
  peer_name     = "east"
  peering_token = consul_peering_token.west.peering_token
  meta          = { owner = "platform" }

  # Nothing can read the token back, so an import lacks it.
  lifecycle { ignore_changes = [peering_token] }
}

resource "consul_peering_token" "north" {
  peer_name = "north"
}

resource "consul_config_entry" "exports" {
  kind        = "exported-services"
  name        = "default"
  config_json = jsonencode({ Services = [{ Name = local.text, Consumers = [{ Peer = consul_peering.east.peer_name }] }] })
}

# By address, the IDs of the resources that the provider can import.
output "imports" {
  value = {
    "consul_acl_policy.shop"                      = consul_acl_policy.shop.id
    "consul_acl_role.identities"                  = consul_acl_role.identities.id
    "consul_acl_role_policy_attachment.attached"  = consul_acl_role_policy_attachment.attached.id
    "consul_acl_token.expiring"                   = consul_acl_token.expiring.id
    "consul_acl_token_policy_attachment.attached" = consul_acl_token_policy_attachment.attached.id
    "consul_acl_token_role_attachment.attached"   = consul_acl_token_role_attachment.attached.id
    "consul_certificate_authority.mesh"           = "consul-ca"
    "consul_config_entry.router"                  = "service-router/cart"
    "consul_config_entry_service_defaults.web"    = "web"
    "consul_config_entry_service_intentions.web"  = "web"
    "consul_config_entry_service_resolver.web"    = "web"
    "consul_config_entry_service_router.web"      = "web"
    "consul_config_entry_service_splitter.web"    = "web"
    "consul_intention.db"                         = consul_intention.db.id
    "consul_key_prefix.settings"                  = "settings/"
    "consul_node.db"                              = "db"
    "consul_peering.east"                         = "east"
    "consul_prepared_query.db"                    = consul_prepared_query.db.id
  }
}
