using System.Text.Json.Serialization;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Entities;

/// <summary>An ACL policy: rules that the roles and tokens of this namespace can refer to.</summary>
[CustomResource("consulpolicies", "consulpolicy")]
public sealed class ConsulPolicy : ConsulResource<ConsulPolicySpec, AclObjectStatus>
{
    public static KubeResource<ConsulPolicy> Resource { get; } = new("k8sconsul.io", "v1alpha1", "consulpolicies", "ConsulPolicy");
}

/// <summary>An ACL role: a set of policies and identities that the tokens and bindings of this namespace can refer to.</summary>
[CustomResource("consulroles", "consulrole")]
public sealed class ConsulRole : ConsulResource<RightsSpec, AclObjectStatus>
{
    public static KubeResource<ConsulRole> Resource { get; } = new("k8sconsul.io", "v1alpha1", "consulroles", "ConsulRole");
}

/// <summary>An ACL token, which the operator writes into a Secret of this namespace.</summary>
[CustomResource("consultokens", "consultoken")]
public sealed class ConsulToken : ConsulResource<ConsulTokenSpec, ConsulTokenStatus>
{
    public static KubeResource<ConsulToken> Resource { get; } = new("k8sconsul.io", "v1alpha1", "consultokens", "ConsulToken");
}

/// <summary>Lets pods of this namespace log in to Consul with their service account, so that no Secret holds a token.</summary>
[CustomResource("consulbindings", "consulbinding")]
public sealed class ConsulBinding : ConsulResource<ConsulBindingSpec, ConsulBindingStatus>
{
    public static KubeResource<ConsulBinding> Resource { get; } = new("k8sconsul.io", "v1alpha1", "consulbindings", "ConsulBinding");
}

/// <summary>The rules of the policy. They must stay within what spec.access of the ConsulCluster grants to this namespace.</summary>
public sealed class ConsulPolicySpec : ResourceSpec
{
    /// <summary>The rules in HCL or JSON, such as: key_prefix "shop/" { policy = "read" }.</summary>
    [JsonPropertyName("rules")]
    [Required]
    [Length(0, 65_536)]
    public string Rules { get; set; } = "";

    /// <summary>The datacenters in which the rules apply. Default: all.</summary>
    [JsonPropertyName("datacenters")]
    [Pattern("^[a-z0-9_-]{1,63}$")]
    public IList<string>? Datacenters { get; set; }

    /// <summary>A description, which Consul's UI and command line show.</summary>
    [JsonPropertyName("description")]
    [Length(0, 256)]
    public string? Description { get; set; }
}

/// <summary>The permissions. They must stay within what spec.access of the ConsulCluster grants to this namespace.</summary>
public class RightsSpec : ResourceSpec
{
    /// <summary>Names of ConsulPolicy resources in this namespace.</summary>
    [JsonPropertyName("policies")]
    public IList<string>? Policies { get; set; }

    /// <summary>Names of services. Each identity can register that service and its proxy, and read all services and nodes.</summary>
    [JsonPropertyName("serviceIdentities")]
    public IList<string>? ServiceIdentities { get; set; }

    /// <summary>Names of nodes. Each identity can register that node. They are allowed only in the cluster's own namespace.</summary>
    [JsonPropertyName("nodeIdentities")]
    public IList<string>? NodeIdentities { get; set; }

    /// <summary>Policies that are built into Consul. "consul acl templated-policy list" shows them.</summary>
    [JsonPropertyName("templatedPolicies")]
    public IList<TemplatedPolicySpec>? TemplatedPolicies { get; set; }

    /// <summary>A description, which Consul's UI and command line show.</summary>
    [JsonPropertyName("description")]
    [Length(0, 256)]
    public string? Description { get; set; }
}

public sealed class TemplatedPolicySpec
{
    /// <summary>The template, such as builtin/dns or builtin/service.</summary>
    [JsonPropertyName("template")]
    [Required]
    public string Template { get; set; } = "";

    /// <summary>The name of the service or node, for templates that need one.</summary>
    [JsonPropertyName("name")]
    public string? Name { get; set; }
}

/// <summary>The permissions of the token, and where it is stored.</summary>
public sealed class ConsulTokenSpec : RightsSpec
{
    /// <summary>Names of ConsulRole resources in this namespace.</summary>
    [JsonPropertyName("roles")]
    public IList<string>? Roles { get; set; }

    /// <summary>Whether the token is valid only in the cluster's own datacenter.</summary>
    [JsonPropertyName("local")]
    public bool Local { get; set; }

    /// <summary>
    /// The Secret that the operator creates, with the entries token, CONSUL_HTTP_TOKEN, CONSUL_HTTP_ADDR and, with TLS, ca.crt.
    /// Default: the name of this resource.
    /// </summary>
    [JsonPropertyName("secretName")]
    [Pattern("^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$")]
    [Length(1, 253)]
    public string? SecretName { get; set; }

    /// <summary>
    /// The age at which the token is replaced, such as 720h, and at least 1h. The previous token works for one more hour. A pod that
    /// reads the token from its environment must restart within that hour. Default: never.
    /// </summary>
    [JsonPropertyName("rotateAfter")]
    [Pattern("^([0-9]{1,6}(m|h)){1,2}$")]
    public string? RotateAfter { get; set; }
}

/// <summary>Who can log in, and with which permissions.</summary>
public sealed class ConsulBindingSpec : ResourceSpec
{
    /// <summary>Names of service accounts in this namespace.</summary>
    [JsonPropertyName("serviceAccounts")]
    [Required]
    public IList<string> ServiceAccounts { get; set; } = [];

    /// <summary>Names of ConsulRole resources in this namespace. A login gets the permissions of all of them.</summary>
    [JsonPropertyName("roles")]
    [Required]
    public IList<string> Roles { get; set; } = [];
}

/// <summary>What the operator last observed.</summary>
public sealed class AclObjectStatus : ResourceStatus
{
    /// <summary>The name in Consul.</summary>
    [JsonPropertyName("name")]
    public string? Name { get; set; }

    /// <summary>The ID in Consul.</summary>
    [JsonPropertyName("id")]
    public string? Id { get; set; }
}

/// <summary>What the operator last observed. It never contains the token itself.</summary>
public sealed class ConsulTokenStatus : ResourceStatus
{
    /// <summary>The ID by which Consul's API and logs refer to the token. It is no secret.</summary>
    [JsonPropertyName("accessorId")]
    public string? AccessorId { get; set; }

    /// <summary>The Secret that holds the token.</summary>
    [JsonPropertyName("secretName")]
    public string? SecretName { get; set; }

    /// <summary>When the present token was created or last rotated.</summary>
    [JsonPropertyName("issuedAt")]
    public DateTime? IssuedAt { get; set; }
}

/// <summary>What the operator last observed, and how a pod logs in.</summary>
public sealed class ConsulBindingStatus : ResourceStatus
{
    /// <summary>The auth method to pass to "consul login -method".</summary>
    [JsonPropertyName("authMethod")]
    public string? AuthMethod { get; set; }

    /// <summary>The audience that the pod's projected service account token must have.</summary>
    [JsonPropertyName("audience")]
    public string? Audience { get; set; }
}
