namespace K8sConsul.Chaos.Cluster;

/// <summary>How an agent is started.</summary>
/// <param name="Program">The path of its <c>consul</c>.</param>
/// <param name="Node">Its node name.</param>
/// <param name="Join">The addresses for <c>-retry-join</c>.</param>
internal sealed record AgentSetup(string Program, string Node, IReadOnlyList<string> Join)
{
    public const string ManagementToken = "c4a05c4a-0000-4000-8000-000000000001";

    // Logs are short, so that a server that was away gets a snapshot. ACLs allow everything; they are on so that tokens can expire.
    private const string Configuration = $$"""
        performance { leave_drain_time = "1s" }
        raft_snapshot_interval = "5s" raft_snapshot_threshold = 500 raft_trailing_logs = 200
        acl { enabled = true default_policy = "allow" tokens { initial_management = "{{ManagementToken}}" } }
        session_ttl_min = "1s" disable_update_check = true
        """;

    /// <summary>The value of <c>-bootstrap-expect</c>; 0 for a client agent.</summary>
    public int ExpectedServers { get; init; }

    public int RaftMultiplier { get; init; } = 1;

    public bool IsServer => ExpectedServers > 0;

    public IEnumerable<string> Command(string address, string dataPath)
    {
        string[] role = IsServer ? ["-server", FormattableString.Invariant($"-bootstrap-expect={ExpectedServers}")] : [];
        return
        [
            Program, "agent", .. role, "-node=" + Node, "-bind=" + address, "-client=" + address, "-data-dir=" + dataPath,
            FormattableString.Invariant($"-hcl=performance {{ raft_multiplier = {RaftMultiplier} }}"),
            "-retry-interval=1s", "-hcl=" + Configuration, .. Join.Select(other => "-retry-join=" + other),
        ];
    }
}
