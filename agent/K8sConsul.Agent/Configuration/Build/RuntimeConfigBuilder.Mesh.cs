using K8sConsul.Go;

namespace K8sConsul.Agent.Configuration;

internal sealed partial class RuntimeConfigBuilder
{
    private MeshConfig Mesh(AclConfig acl)
    {
        string policy = Text("default_intention_policy");
        if (policy is not ("" or "allow" or "deny"))
        {
            // Releases without a mesh started with any value.
            _warnings.Add($"default_intention_policy: {GoText.Quote(policy)} is neither \"allow\" nor \"deny\"; using \"deny\"");
            policy = "deny";
        }

        return new MeshConfig
        {
            Enabled = _settings.Section("connect").Flag("enabled") ?? true,
            DefaultIntentionPolicy = policy,
            AllowsByDefault = policy.Length > 0 ? policy == "allow" : !acl.Enabled || acl.DefaultPolicy == "allow",
            MergesCentralConfig = _settings.Flag("enable_central_service_config") ?? true,
        };
    }
}
