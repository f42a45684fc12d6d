using K8sConsul.Agent.Configuration;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Lifecycle.Preparing;

/// <summary>
/// Reports what the last reload has not applied, until a restart or another reload does. A reload by a signal or by a changed file has no
/// caller that could be told. It is thread-safe.
/// </summary>
/// <param name="gossipKeys">Those of the keyring, in Base64.</param>
/// <param name="sources">Null if the configuration is not from files.</param>
internal sealed class ReloadCheck(Func<IEnumerable<string>> gossipKeys, ConfigSources? sources)
{
    private const string GossipKey = "encrypt";

    /// <summary>The beginnings of the keys that decide who may do or read what, or that record it.</summary>
    private static readonly string[] _securityPrefixes =
    [
        "acl.", "acl_", "audit.", "auto_encrypt.", "encrypt", "tls.", "disable_remote_exec", "enable_local_script_checks",
        "enable_script_checks", "http_config.allow_write_http_from", "http_config.block_endpoints", "serf_lan_allowed_cidrs",
        "serf_wan_allowed_cidrs",
    ];

    /// <summary>The operator reloads its pods for a new certificate, while their ConfigMap may be meant for their replacements.</summary>
    private readonly bool _isMountedByKubelet = RestartCheck.IsMountedByKubelet(sources);

    private volatile ReloadPlan? _plan;
    private volatile string? _failure;

    /// <summary>The last configured key that was seen in the keyring. It counts also after a rotation has removed it.</summary>
    private volatile string? _installedKey;

    public void ReportTo(JobBoard jobs)
    {
        jobs.Probe(JobKinds.PendingSecuritySettings, () => FindPending(ofSecurity: true));
        jobs.Probe(JobKinds.PendingSettings, () => FindPending(ofSecurity: false));
        jobs.Probe(JobKinds.Reload, () => _failure);
    }

    /// <param name="plan">That of a reload. Its keys wait for a restart whether or not the reload has failed.</param>
    /// <param name="failure">The error of the reload, or null. Its details may quote a secret, so only its first clause is kept.</param>
    public void Note(ReloadPlan plan, string? failure)
    {
        _plan = _isMountedByKubelet ? null : plan;
        _failure = failure?.Split(':')[0];
    }

    private static bool IsOfSecurity(string key) =>
        Array.Exists(_securityPrefixes, prefix => key.StartsWith(prefix, StringComparison.Ordinal));

    private string? FindPending(bool ofSecurity)
    {
        if (_plan is not { } plan)
        {
            return null;
        }

        string[] keys = [.. plan.RestartKeys.Where(key => IsOfSecurity(key) == ofSecurity && !IsInEffect(key, plan))];
        if (keys.Length == 0)
        {
            return null;
        }

        string error = $"these settings need a restart: {string.Join(", ", keys)}";
        bool hasKeyring = keys.Contains(GossipKey, StringComparer.Ordinal) && gossipKeys().Any();
        return hasKeyring ? error + "; a stored keyring takes precedence over encrypt, so change the key with \"consul keyring\"" : error;
    }

    /// <summary>An edit changes nothing if it renames a key, states a default, or follows a rotation of the gossip key.</summary>
    private bool IsInEffect(string key, ReloadPlan plan)
    {
        if (key != GossipKey)
        {
            return key.StartsWith("acl", StringComparison.Ordinal) && key != "acl_datacenter" && plan.Config.Acl == plan.Wanted.Acl;
        }

        string wanted = Convert.ToBase64String(plan.Wanted.Gossip.EncryptKey.Span);
        if (gossipKeys().Contains(wanted, StringComparer.Ordinal))
        {
            _installedKey = wanted;
        }

        return wanted.Length == 0 || wanted == _installedKey;
    }
}
