# What the provider can apply to Consul 1.8.7 too. Lists are not in alphabetical order, so that sorting shows in a plan.

terraform {
  required_providers {
    consul = { source = "registry.terraform.io/hashicorp/consul" }
  }
}

variable "expires" { type = string }
variable "ca_key" { type = string }
variable "jwt_key" { type = string }

# Most resources change with it.
variable "revision" { type = number }

# Later releases of Consul show two blocks of config entries also when they are empty. Consul 1.8.7 refuses those blocks.
variable "has_later_blocks" { default = true }

locals {
  text        = "revision-${var.revision}"
  later_block = var.has_later_blocks ? {} : null
}

resource "consul_acl_policy" "shop" {
  name        = "shop"
  description = local.text
  rules       = "key_prefix \"shop/${local.text}\" { policy = \"write\" }\n"
  datacenters = ["dc2", "dc1"]
}

resource "consul_acl_policy" "attached" {
  name  = "attached"
  rules = jsonencode({ node_prefix = { "" = { policy = "read" } } })
}

resource "consul_acl_role" "shop" {
  name        = "shop"
  description = local.text
  policies    = [consul_acl_policy.shop.id]
  service_identities {
    service_name = "shop"
    datacenters  = ["dc2", "dc1"]
  }
}

resource "consul_acl_token" "expiring" {
  description     = local.text
  expiration_time = var.expires
  policies        = [consul_acl_policy.shop.name]
  roles           = [consul_acl_role.shop.name]
}

resource "consul_acl_token" "local" {
  description     = local.text
  local           = true
  expiration_time = var.expires
  policies        = [consul_acl_policy.shop.name]
}

resource "consul_acl_role" "attached" {
  name = "attached"
  lifecycle { ignore_changes = [policies] }
}

resource "consul_acl_token" "attached" {
  lifecycle { ignore_changes = [policies, roles] }
}

resource "consul_acl_role_policy_attachment" "attached" {
  role_id = consul_acl_role.attached.id
  policy  = consul_acl_policy.attached.name
}

resource "consul_acl_token_policy_attachment" "attached" {
  token_id = consul_acl_token.attached.id
  policy   = consul_acl_policy.attached.name
}

# Each attachment reads the token and writes it back, so the two must not run at the same time.
resource "consul_acl_token_role_attachment" "attached" {
  token_id   = consul_acl_token.attached.id
  role       = consul_acl_role.attached.name
  depends_on = [consul_acl_token_policy_attachment.attached]
}

resource "consul_acl_auth_method" "ci" {
  name          = "ci"
  type          = "jwt"
  display_name  = "CI jobs"
  description   = local.text
  max_token_ttl = "90m"
  config_json = jsonencode({
    JWTValidationPubKeys = [var.jwt_key]
    BoundAudiences       = ["consul", "all"]
    ClaimMappings        = { sub = "job", namespace = "namespace" }
  })
}

resource "consul_acl_binding_rule" "ci" {
  auth_method = consul_acl_auth_method.ci.name
  description = local.text
  selector    = "value.job != \"\""
  bind_type   = "service"
  bind_name   = "ci-$${value.job}"
}

resource "consul_autopilot_config" "servers" {
  cleanup_dead_servers   = false
  last_contact_threshold = "1.5s"
  max_trailing_logs      = 500 + var.revision
}

resource "consul_certificate_authority" "mesh" {
  connect_provider = "consul"
  config_json      = jsonencode({ LeafCertTTL = "48h", IntermediateCertTTL = "8760h", PrivateKey = var.ca_key })

  lifecycle {
    ignore_changes = [config_json]
  }
}

resource "consul_keys" "shop" {
  key {
    path   = "shop/release"
    value  = local.text
    flags  = 7
    delete = true
  }
}

resource "consul_key_prefix" "settings" {
  path_prefix = "settings/"
  subkeys = {
    "db/host"    = "${local.text}.example.org"
    "tenant"     = jsonencode({ Namespace = "team-a" })
    "größe/leer" = ""
  }
}

resource "consul_node" "db" {
  name    = "db"
  address = "192.0.2.1"
  meta    = { namespace = local.text }
}

resource "consul_service" "replica" {
  name = "replica"
  node = consul_node.db.name
  port = 5433
  tags = [local.text, "a"]
}

resource "consul_catalog_entry" "mail" {
  node    = "mail"
  address = "192.0.2.2"
  service {
    id   = "mail"
    name = "mail"
    port = 25
    tags = [local.text]
  }
}

resource "consul_intention" "db" {
  source_name      = "shop"
  destination_name = "db"
  action           = var.revision == 1 ? "allow" : "deny"
  description      = local.text
  meta             = { owner = "shop" }
}

resource "consul_config_entry" "defaults" {
  kind = "proxy-defaults"
  name = "global"
  config_json = jsonencode({
    Config           = { protocol = "http", local_connect_timeout_ms = 1000 * var.revision }
    TransparentProxy = local.later_block
    AccessLogs       = local.later_block
  })
}

resource "consul_config_entry" "smtp" {
  kind        = "service-defaults"
  name        = "smtp"
  config_json = jsonencode({ Protocol = "tcp", TransparentProxy = local.later_block })
}

resource "consul_config_entry" "resolver" {
  kind = "service-resolver"
  name = "cart"
  config_json = jsonencode({
    ConnectTimeout = "${90 * var.revision}s"
    DefaultSubset  = "v2"
    Subsets        = { v2 = { Filter = "Service.Meta.version == v2" }, v1 = { OnlyPassing = true } }
    Failover       = { "*" = { Datacenters = ["dc9", "dc8"] } }
  })
}

resource "consul_config_entry" "splitter" {
  kind        = "service-splitter"
  name        = consul_config_entry.resolver.name
  config_json = jsonencode({ Splits = [{ Weight = 66.6, ServiceSubset = "v2" }, { Weight = 33.4, ServiceSubset = "v1" }] })
  depends_on  = [consul_config_entry.defaults]
}

resource "consul_config_entry" "router" {
  kind = "service-router"
  name = consul_config_entry.splitter.name
  config_json = jsonencode({
    Routes = [{
      Match       = { HTTP = { PathPrefix = "/${local.text}", Methods = ["POST", "GET"] } }
      Destination = { Namespace = "default", ServiceSubset = "v1", RequestTimeout = "90s", RetryOnStatusCodes = [503, 500] }
    }]
  })
}

resource "consul_config_entry" "ingress" {
  kind = "ingress-gateway"
  name = "ingress"
  config_json = jsonencode({
    Listeners = [{ Port = 8080, Protocol = "http", Services = [{ Name = "shop", Hosts = ["www.example.org", "example.org"] }] }]
  })
  depends_on = [consul_config_entry.defaults]
}

resource "consul_config_entry" "terminating" {
  kind        = "terminating-gateway"
  name        = "egress"
  config_json = jsonencode({ Services = [{ Name = "mail" }, { Name = "billing" }] })
}
