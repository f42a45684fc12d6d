using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Diagnostics;

/// <summary>The next step for an error whose cause is clear. It takes the place of the general advice for the work that failed.</summary>
public static class ErrorAdvice
{
    /// <summary>A node identity is limited to its datacenter, but takes only some of the names that hosts have.</summary>
    public const string SetAgentToken = "Create a token with \"consul acl token create -node-identity=NODE:DATACENTER\", or, for a name "
        + "with dots or capitals, with \"-templated-policy=builtin/node -var=name:NODE\". "
        + "Put it in acl.tokens.agent in that agent's configuration, and send the agent SIGHUP. If the agent has "
        + "acl.enable_token_persistence, run \"consul acl set-agent-token agent SECRET\" there instead.";

    public const string ReadProxyLogs = "Read the logs of both proxies, and run \"consul connect proxy status\" beside each.";

    public const string OpenRpcPort = "Open port 8300 of the servers for TCP in the firewalls on the way. If it is open, "
        + "check their load, and whether the network drops large packets (MTU).";

    public const string CheckRelaySource =
        "Check that HashiCorp's servers run and have a leader, and that migration.source names their HTTP API.";

    /// <summary>What fails although the agent responds.</summary>
    public const string CheckWayToServers = "Run this again. If nothing changes, run it on another machine, and check the network "
        + "between this one and the servers: port 8300, and whether large packets pass (MTU).";

    public const string SetGossipKey =
        "Stop the agent, set \"encrypt\" to the cluster's key, delete serf/*.keyring in its data directory, and start it.";

    public const string ResetCopy = "Stop this agent, or it takes the other's place as soon as that one stops responding. If this machine "
        + "is the copy, empty its data directory, and give it a node name and a node ID of its own, and with ACLs an agent token. If it "
        + "was only renamed, start it again after a minute.";

    /// <summary>Such an agent cannot verify the token of <c>consul reload</c> or <c>consul acl set-agent-token</c>.</summary>
    private const string ConfigureAgentToken =
        "The agent needs a valid agent token to get its certificate. Put one in acl.tokens.agent in its configuration, and send it SIGHUP "
        + "(\"systemctl reload k8s-consul\") or restart it. If it has one, read its log, and run \"consul status\" on a server.";

    private const string SetDnsToken = "Create a token with \"consul acl token create -templated-policy=builtin/dns\", put it in "
        + "acl.tokens.dns in that agent's configuration, and send the agent SIGHUP. If the agent has acl.enable_token_persistence, "
        + "run \"consul acl set-agent-token dns SECRET\" there instead.";

    private const string ReplaceSharedToken =
        "Create one token with \"consul acl token create -templated-policy=builtin/node -var=name:NODE\", and another with "
        + "-templated-policy=builtin/dns. Put them in acl.tokens.agent and acl.tokens.dns in that agent's configuration, and send the "
        + "agent SIGHUP. If the agent has acl.enable_token_persistence, use \"consul acl set-agent-token\" for both instead.";

    private const string CheckAgentCa =
        "The agent does not accept the server's certificate. Check that its ca_file has the CA that signed that certificate, and that the "
        + "certificate is for a server of its datacenter. Then send the agent SIGHUP, or restart it.";

    private const string CheckAgentClock =
        "By the agent's clock, the server's certificate or its CA is not valid now. Compare that clock with a server's, and correct it. "
        + "If it is right, replace the certificate that \"consul status\" on a server names.";

    private const string ReplaceAgentCertificate =
        "Give that agent a valid certificate from the cluster's CA with \"consul tls cert create -client\", and send it SIGHUP.";

    private const string RegisterUpstream = "Compare the upstream's name with \"consul catalog services\". If the name is right, register "
        + "that service with its sidecar, and run \"consul status\" on its node if it does not appear.";

    private const string CorrectInstanceAddress = "The proxy of another service responds at that address. Register the instance and its "
        + "sidecar with an address at which other machines reach them, or deregister the instance if it is gone.";

    /// <summary>The jobs in which an agent calls the servers in its own name.</summary>
    private static readonly string[] _ownCalls =
        [JobKinds.Rpc.Name, JobKinds.Sync.Name, JobKinds.Report.Name, JobKinds.Views.Name, JobKinds.AgentCertificate.Name];

    /// <summary>The jobs in which a proxy uses its token.</summary>
    private static readonly string[] _ofProxies = [JobKinds.ProxyConfig.Name, JobKinds.ProxyCertificate.Name, JobKinds.ProxyReady.Name];

    /// <summary>The jobs that may write to another disk than that of the data directory.</summary>
    private static readonly string[] _ownFiles =
    [
        JobKinds.Audit.Name, JobKinds.AuditLoss.Name, JobKinds.AccessLog.Name, JobKinds.WatchHandler.Name, JobKinds.LoggedError.Name,
    ];

    /// <returns>Null unless an agent's call to a server has failed because of its certificate, or that of the server.</returns>
    public static string? ForAgentTls(ErrorKind error) => error switch
    {
        ErrorKind.NoCertificate => ConfigureAgentToken,
        ErrorKind.NoSigning => "Set auto_encrypt.allow_tls on all servers, and restart them one at a time.",
        ErrorKind.OwnCertificate => $"{ReplaceAgentCertificate} If its certificate is right, correct its ca_file.",
        ErrorKind.OwnExpiredCertificate => $"Check this machine's clock, and the dates of both files. {ReplaceAgentCertificate}",
        ErrorKind.Certificate => CheckAgentCa,
        ErrorKind.ExpiredCertificate => CheckAgentClock,
        _ => null,
    };

    /// <param name="server">The server whose certificate the others do not accept.</param>
    public static string ReplaceServerCertificate(string server, bool isOnKubernetes) => isOnKubernetes
        ? $"Check that the Secret which {server} mounts has a server's certificate from the cluster's CA. \"kubectl describe "
            + "consulcluster\" says whether the operator is replacing it."
        : $"Give {server} a valid certificate from the cluster's CA with \"consul tls cert create -server\", and send it SIGHUP. "
            + "If it has one, check ca_file and the datacenter's name on all servers.";

    /// <param name="address">With a port.</param>
    public static string CheckLargePackets(string address)
    {
        string host = address[..Math.Max(0, address.LastIndexOf(':'))].Trim('[', ']');

        // The header of IPv6 is 20 bytes longer.
        string size = address.StartsWith('[') ? "1452" : "1472";
        return $"Check whether the network drops large packets (MTU): \"ping -M do -s {size} {host}\" must get replies if the MTU is 1500.";
    }

    /// <returns>Null unless the error of a read through an agent names its cause.</returns>
    public static string? ForRead(ErrorKind error) => error == ErrorKind.Relay ? CheckRelaySource : ForAgentTls(error);

    /// <summary>Some advice needs the names of the case.</summary>
    /// <inheritdoc cref="For(string, string)"/>
    public static string? For(string job, FindingCase found) => ErrorKinds.Of(found.Error) switch
    {
        ErrorKind.IntentionDenies =>
            $"If these calls should pass, run \"consul intention create -replace {found.Subject} {found.Service}\", "
            + $"or allow {found.Subject} where you keep the service-intentions of {found.Service}.",
        ErrorKind.IntentionAllows => "This notice ends a minute after the last denial. If it stays, read the log of that proxy.",
        _ when job == JobKinds.Upstream.Name => ForMissingTarget(found.Subject, found.Error) ?? For(job, found.Error) ?? ReadProxyLogs,
        _ => For(job, found.Error),
    };

    /// <param name="job">The name of the finding.</param>
    /// <returns>Null if the error says no more than the job does.</returns>
    public static string? For(string job, string text)
    {
        ErrorKind error = ErrorKinds.Of(text);
        if (error is ErrorKind.Denied or ErrorKind.RegistrationDenied && ForDenial(job, error, text) is { } ofToken)
        {
            return ofToken;
        }

        if (_ownCalls.Contains(job, StringComparer.Ordinal) && ForOwnCall(job, error) is { } advice)
        {
            return advice;
        }

        if (job == JobKinds.Upstream.Name && ForUpstream(error) is { } ofUpstream)
        {
            return ofUpstream;
        }

        return error switch
        {
            ErrorKind.Certificate or ErrorKind.ExpiredCertificate when job == JobKinds.RefusedAgent.Name => ReplaceAgentCertificate,
            ErrorKind.WrongGossipKey when job == JobKinds.Rejoin.Name => $"That agent has another gossip key. {SetGossipKey}",
            ErrorKind.WrongDatacenter when job == JobKinds.Rejoin.Name =>
                "Correct \"datacenter\" in that agent's configuration, and restart it. If it belongs elsewhere, correct its retry_join.",
            ErrorKind.Certificate when job == JobKinds.TlsFiles.Name =>
                "Install a certificate that the cluster's CA has signed, or correct ca_file. Then send that agent SIGHUP.",
            ErrorKind.UnknownDatacenter when job == JobKinds.ProxyConfig.Name =>
                "Compare that datacenter with \"consul catalog datacenters\". Correct it in the upstream or in the service-resolver that "
                + "names it, or join it.",
            ErrorKind.UnknownDatacenter =>
                "Compare the datacenter that is asked for with \"consul catalog datacenters\". Correct or join it.",
            ErrorKind.NoLeader when JobKinds.Find(job) is { NeedsLeader: true } =>
                "The server that was asked knew no leader. If that lasts, run \"consul status\" on each server.",
            ErrorKind.OtherAddress => "Set that agent's advertise_addr to an address at which the others reach it, such as the one from "
                + "which it connects, and restart it. Behind NAT, forward its gossip port for TCP and UDP instead.",
            ErrorKind.NoDnsToken => SetDnsToken,
            ErrorKind.BlockedRequest => "Check block_endpoints and allow_write_http_from in that agent's http_config.",
            ErrorKind.UnknownObject => "The program at that address must register its check, or create its session, again.",
            ErrorKind.TooLarge => "Let the program at that address send less, or raise the limit, such as limits.kv_max_value_size.",
            ErrorKind.ServerDiskFull => "Free space on the disks of the servers' data directories, or enlarge them.",
            ErrorKind.DiskFull when !_ownFiles.Contains(job, StringComparer.Ordinal) =>
                "Free space on the disk of that agent's data directory, or enlarge it.",
            ErrorKind.ReadOnlyDisk => "Mount that disk for writing. The kernel's log says whether an error has made it read-only.",
            ErrorKind.FileDenied => "Give the user of that process access to the path that the error names: correct its owner or mode.",
            ErrorKind.OpenFiles => "Raise that process's limit on open files (LimitNOFILE in systemd), or find the client that holds the "
                + "connections.",
            _ => null,
        };
    }

    /// <returns>Null unless the error says why the calls of a proxy fail.</returns>
    private static string? ForUpstream(ErrorKind error) => error switch
    {
        ErrorKind.Refused or ErrorKind.Timeout =>
            "Check that the called proxy runs, and that the firewalls let the caller's machine connect to its port.",
        ErrorKind.NoSuchService => RegisterUpstream,
        ErrorKind.NoSidecar => "Register the called service with connect.sidecar_service, and start its proxy.",
        ErrorKind.HiddenService => "Give the token of the caller's proxy service:read for that service and its sidecar, and node:read. "
            + "That token cannot tell whether the service exists, so check the upstream's name too.",
        ErrorKind.OtherService => CorrectInstanceAddress,
        ErrorKind.OtherProtocol => "If the called service does not speak HTTP, set Protocol = \"tcp\" in its service-defaults. If it does, "
            + "let the application call its proxy with plain HTTP, without TLS.",
        ErrorKind.EmptySubset => "Correct the subset's filter in the service-resolver, or register an instance that matches it.",
        ErrorKind.NoPeerGateway => "Run \"consul status\" in that peer. It needs a healthy mesh gateway, and a sidecar for the service.",
        ErrorKind.Certificate or ErrorKind.ExpiredCertificate =>
            "Check what \"consul status\" says about the CA and the clocks, and read the logs of both proxies.",
        _ => null,
    };

    /// <param name="upstream">The name that was called, with its place after an <c>@</c>.</param>
    /// <returns>Null unless the calls are sent on to another service, which the proxy does not find.</returns>
    private static string? ForMissingTarget(string upstream, string text)
    {
        string called = upstream.Split('@')[0];
        if (ErrorKinds.MissingServiceOf(text) is not { } target || called.Length == 0
            || called.Equals(target, StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        string remedy = ErrorKinds.Of(text) == ErrorKind.HiddenService
            ? $"Check that {target} is registered, and let the token of the caller's proxy read it, its sidecar and their nodes"
            : $"Register {target} with its sidecar";
        return $"A service-router, service-splitter or service-resolver sends the calls for {called} to {target}. {remedy}, or correct "
            + $"that entry; see \"consul config read -kind KIND -name {called}\".";
    }

    /// <summary>The job says whose token it is, and the error what is wrong with it.</summary>
    private static string? ForDenial(string job, ErrorKind error, string text)
    {
        if (ErrorKinds.SharesAgentToken(text))
        {
            return ReplaceSharedToken;
        }

        if (ErrorKinds.IsOfDnsToken(text))
        {
            return ErrorKinds.TokenFaultOf(text) == TokenFault.TooNarrow
                ? $"Let the token for DNS read all nodes and services, with node_prefix and service_prefix. Or replace it: {SetDnsToken}"
                : SetDnsToken;
        }

        string? use = null;
        if (error == ErrorKind.RegistrationDenied)
        {
            use = "Register that service or check again with a token that may write it. If it has a proxy, start that with the token too.";
        }
        else if (job == JobKinds.RefusedRequests.Name)
        {
            use = "Give the program at that address a token that has the permission.";
        }
        else if (_ofProxies.Contains(job, StringComparer.Ordinal))
        {
            use = "Start the proxy with a token that has service:write for its service.";
        }

        if (use is null)
        {
            bool isAgentToken = job == JobKinds.RefusedAgent.Name || _ownCalls.Contains(job, StringComparer.Ordinal);
            return isAgentToken && job != JobKinds.Views.Name ? ForAgentToken(ErrorKinds.TokenFaultOf(text)) : null;
        }

        return ErrorKinds.TokenFaultOf(text) switch
        {
            TokenFault.Missing => $"{use} It has no token now.",
            TokenFault.TooNarrow => $"{use} Or add the permission to a policy of its token; see \"consul acl token read -accessor-id=ID\".",
            TokenFault.Unknown => $"{use} Its token was deleted, has expired, or is newer than a snapshot that was restored.",
            _ => use,
        };
    }

    private static string ForAgentToken(TokenFault fault) => fault switch
    {
        TokenFault.Unknown => $"The agent token was deleted, has expired, or is newer than a snapshot that was restored. {SetAgentToken}",
        TokenFault.TooNarrow => "Add the permission to the agent token, or to one of its policies; see \"consul acl token read "
            + $"-accessor-id=ID\". Or replace it: {SetAgentToken}",
        _ => SetAgentToken,
    };

    private static string? ForOwnCall(string job, ErrorKind error) => error switch
    {
        ErrorKind.Memory => "Delete data, or raise the memory limit of all servers.",
        ErrorKind.Refused => "Open port 8300 of the server that the error names for TCP, in the firewalls on the way. If it has "
            + "stopped, start it.",
        ErrorKind.Timeout when job == JobKinds.Rpc.Name => OpenRpcPort,
        _ => ForAgentTls(error),
    };
}
