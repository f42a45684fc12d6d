using System.Net;
using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Agent.Configuration.Schema;
using K8sConsul.Go;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Configuration;

/// <summary>
/// The rules between values. The order is Consul's, so that of several mistakes the same one is told; each throws
/// <see cref="ConfigRefusedException"/> with Consul's text.
/// </summary>
internal sealed class ConfigValidation(RuntimeConfig config, Settings settings, ConfigHost host, ConfigWarnings warnings)
{
    private const int DnsLabelLengthMax = 63;

    /// <summary>Files an agent has open besides the connections of its clients.</summary>
    private const int OpenFilesReserved = 20;

    private readonly Dictionary<string, string> _inUse = new(StringComparer.Ordinal);

    public void Check(ValidationFacts facts)
    {
        CheckIdentity();
        CheckSegments();
        if (facts.DnsHasUnixSocket)
        {
            Refuse("DNS address cannot be a unix socket");
        }

        if (config.Dns.Recursors.Any(IpText.IsAny))
        {
            Refuse("DNS recursor address cannot be 0.0.0.0, :: or [::]");
        }

        CheckAltDomain();
        CheckServer();
        CheckBounds();
        if (ServiceRules.Meta(config.Identity.NodeMeta) is { } mistake)
        {
            Refuse($"node_meta invalid: {mistake}");
        }

        if (facts.EncryptMistake is not null)
        {
            Refuse(facts.EncryptMistake);
        }

        CheckPrimaryGateways();
        CheckAddresses();
        if (facts.Mistakes.Any)
        {
            Refuse(facts.Mistakes.ToString());
        }

        CheckClusterPorts();
        CheckCertificate();
        foreach (ServiceDefinition service in config.ServiceDefinitions)
        {
            if (ServiceRules.Kind(service.Record, service.Sidecar is not null) is { } mistakes)
            {
                Refuse($"service {GoText.Quote(service.Name)}: {mistakes}");
            }
        }

        CheckConnect();
        WarnOfServers();
        WarnOfAutoEncrypt();
        CheckOpenFiles();
        CheckSystem();
        WarnOfScripts();
        WarnOfMissingLocality(DnsTier.Zone, "zone", config.Identity.Zone);
        WarnOfMissingLocality(DnsTier.Region, "region", config.Identity.Region);
    }

    private void CheckIdentity()
    {
        IdentityConfig identity = config.Identity;
        if (identity.Datacenter.Length == 0)
        {
            Refuse("datacenter cannot be empty");
        }

        if (!IsDatacenterName(identity.Datacenter))
        {
            Refuse($"datacenter cannot be {GoText.Quote(identity.Datacenter)}. Please use only [a-z0-9-_]");
        }

        if (identity.DataDirectory.Length == 0 && !config.DevMode)
        {
            Refuse("data_dir cannot be empty");
        }

        CheckUiPath();
        if (!config.DevMode)
        {
            CheckDataDirectory(identity.DataDirectory);
        }

        if (identity.NodeName.Length == 0)
        {
            Refuse("node_name cannot be empty");
        }

        if (!identity.NodeName.All(c => char.IsAsciiLetterOrDigit(c) || c == '-'))
        {
            warnings.Add(
                $"Node name {GoText.Quote(identity.NodeName)} will not be discoverable via DNS due to invalid characters. "
                + "Valid characters include all alpha-numerics and dashes.");
        }
        else if (identity.NodeName.Length > DnsLabelLengthMax)
        {
            warnings.Add(
                $"Node name {GoText.Quote(identity.NodeName)} will not be discoverable via DNS due to it being too long. "
                + $"Valid lengths are between 1 and {DnsLabelLengthMax} bytes.");
        }
    }

    private void CheckUiPath()
    {
        if (!config.Ui.ContentPath.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '/'))
        {
            Refuse($"ui-content-path can only contain alphanumeric, -, _, or /. received: {config.Ui.ContentPath}");
        }
    }

    private void CheckDataDirectory(string path)
    {
        if (Directory.Exists(path))
        {
            RefuseDirectoryThatCannotBeEntered(path);
            return;
        }

        if (File.Exists(path))
        {
            RefuseHere($"data_dir {GoText.Quote(path)} is not a directory");
        }

        // A part of the path is a file: the directory can never be made.
        for (string? parent = Path.GetDirectoryName(path); !string.IsNullOrEmpty(parent); parent = Path.GetDirectoryName(parent))
        {
            if (File.Exists(parent))
            {
                RefuseHere($"Error getting info on data_dir: stat {path}: not a directory");
            }
        }
    }

    /// <summary>Consul looks for the data of its oldest versions there, and tells by the way that it may not look.</summary>
    private void RefuseDirectoryThatCannotBeEntered(string path)
    {
        string probe = Path.Combine(path, "mdb");
        try
        {
            File.GetAttributes(probe);
        }
        catch (UnauthorizedAccessException)
        {
            if (settings.Flag("server") == true)
            {
                RefuseHere($"CRITICAL: Permission denied for data folder at {GoText.Quote(probe)}!\nConsul will refuse to boot without access to this directory.\nPlease correct permissions and try starting again.");
            }
        }
        catch (IOException)
        {
            // Not there: as it should be.
        }
    }

    private void CheckSegments()
    {
        foreach (Settings segment in settings.Sections("segments"))
        {
            if (segment.Integer("port") is null or <= 0)
            {
                Refuse($"Port for segment {GoText.Quote(segment.Text("name") ?? string.Empty)} cannot be <= 0");
            }
        }

        if (settings.Sections("segments").Count > 0 || !string.IsNullOrEmpty(settings.Text("segment")))
        {
            Refuse("Network segments are not supported in this version of Consul");
        }
    }

    private void CheckAltDomain()
    {
        string first = config.Dns.AltDomain.Split('.')[0];
        string datacenter = config.Identity.Datacenter;
        if (first is "service" or "connect" or "node" or "query" or "addr"
            || (first.Length > 0 && string.Equals(first, datacenter, StringComparison.Ordinal)))
        {
            Refuse($"alt_domain cannot start with {{service,connect,node,query,addr,{datacenter}}}");
        }
    }

    private void CheckServer()
    {
        ServerConfig server = config.Server;
        if (server.Bootstrap && !server.Enabled)
        {
            Refuse("'bootstrap = true' requires 'server = true'");
        }

        if (server.BootstrapExpect < 0)
        {
            Refuse($"bootstrap_expect cannot be {server.BootstrapExpect}. Must be greater than or equal to zero");
        }

        if (server.BootstrapExpect > 0 && !server.Enabled)
        {
            Refuse("'bootstrap_expect > 0' requires 'server = true'");
        }

        if (server.BootstrapExpect > 0 && config.DevMode)
        {
            Refuse("'bootstrap_expect > 0' not allowed in dev mode");
        }

        if (server.BootstrapExpect > 0 && server.Bootstrap)
        {
            Refuse("'bootstrap_expect > 0' and 'bootstrap = true' are mutually exclusive");
        }
    }

    private void CheckBounds()
    {
        if (config.Checks.OutputBytesMax < 1)
        {
            Refuse("check_output_max_size must be positive, to discard check output use the discard_check_output flag");
        }

        RefuseNegative("autopilot.max_trailing_logs", config.Autopilot.TrailingLogsMax);
        string primary = config.Identity.PrimaryDatacenter;
        if (!IsDatacenterName(primary))
        {
            // The text names the key that this one replaced.
            Refuse($"acl_datacenter cannot be {GoText.Quote(primary)}. Please use only [a-z0-9-_]");
        }

        if (!config.DevMode && config.Ui is { Enabled: true, Directory.Length: > 0 })
        {
            Refuse(
                "Both the ui and ui-dir flags were specified, please provide only one.\n"
                + "If trying to use your own web UI resources, use the ui-dir flag.\n"
                + "The web UI is included in the binary so use ui to enable it");
        }

        RefuseNegative("dns_config.udp_answer_limit", config.Dns.UdpAnswerLimit);
        RefuseNegative("dns_config.a_record_limit", config.Dns.ARecordLimit);
    }

    private static void RefuseNegative(string key, int value)
    {
        if (value < 0)
        {
            Refuse($"{key} cannot be {value}. Must be greater than or equal to zero");
        }
    }

    private void CheckPrimaryGateways()
    {
        if (settings.Texts("primary_gateways").Count == 0)
        {
            return;
        }

        if (!config.Server.Enabled)
        {
            Refuse("'primary_gateways' requires 'server = true'");
        }

        if (string.Equals(config.Identity.PrimaryDatacenter, config.Identity.Datacenter, StringComparison.Ordinal))
        {
            Refuse("'primary_gateways' should only be configured in a secondary datacenter");
        }
    }

    /// <summary>No address twice. Clients with the same name as a server's address are two different sockets only by their ports.</summary>
    private void CheckAddresses()
    {
        foreach (IPEndPoint dns in config.Addresses.Dns)
        {
            Claim("tcp", "DNS", dns.ToString());
        }

        foreach (ClientEndpoint http in config.Addresses.Http)
        {
            Claim(http.IsUnixSocket ? "unix" : "tcp", "HTTP", http.ToString());
        }

        foreach (ClientEndpoint endpoint in config.Addresses.Https)
        {
            Claim(endpoint.IsUnixSocket ? "unix" : "tcp", "HTTPS", endpoint.ToString());
        }

        foreach (IPEndPoint peering in config.Addresses.Peering)
        {
            Claim("tcp", "Peering", peering.ToString());
        }

        Claim("tcp", "RPC Advertise", config.Addresses.RpcAdvertise.ToString());
        Claim("tcp", "Serf Advertise LAN", config.Addresses.SerfLanAdvertise.ToString());
        if (config.Addresses.SerfWanAdvertise is { } wan)
        {
            Claim("tcp", "Serf Advertise WAN", wan.ToString());
        }
    }

    private void CheckAdvertisedWanPorts()
    {
        if (config.Addresses.SerfWanAdvertise is not { } gossip || !config.Server.Enabled)
        {
            warnings.Add("advertise_wan_ports: this agent is not in the WAN pool, which has the servers with a port for it (ports.serf_wan)");
        }
        else if (gossip == config.Addresses.RpcWanAdvertise)
        {
            Refuse($"advertise_wan_ports: server and serf_wan cannot both be {gossip.Port}");
        }
    }

    /// <summary>Consul 1.8 fails later and less clearly; these are the texts of its successors.</summary>
    private void CheckClusterPorts()
    {
        if (config.Ports.Server <= 0 && config.Server.Enabled)
        {
            Refuse("server-port must be greater than zero");
        }

        if (config.Ports.SerfLan < 0)
        {
            Refuse("serf-lan-port must be greater than zero");
        }

        if (config.Ports.SerfLan == PortConfig.AnyFree)
        {
            warnings.Add("ports.serf_lan = 0: the LAN pool cannot be switched off and listens on any free port");
        }

        if (settings.Has("advertise_wan_ports"))
        {
            CheckAdvertisedWanPorts();
        }
    }

    /// <summary>Consul listens all the same, and a reload may bring them.</summary>
    private void CheckCertificate()
    {
        if (config.Ports.Https > 0 && !config.Tls.AutoEncrypt.Tls && !config.Tls.HttpsHasCertificate)
        {
            warnings.Add("ports.https: no client can connect without cert_file and key_file");
        }

        // Without the name, any agent with a certificate could pose as a server, and replace this agent's CAs.
        if (config.Tls is { AutoEncrypt.FollowsCa: true } and not { AutoEncrypt.Tls: true, VerifyServerHostname: true })
        {
            Refuse("auto_encrypt.follow_ca needs auto_encrypt.tls and verify_server_hostname");
        }

        if (config.Tls.IssuesOwn && !config.Server.Enabled)
        {
            Refuse("tls.ca_key_file can only be used on a server. Remove the CA's key from this machine, and use auto_encrypt.tls");
        }

        if (config.Tls is { IssuesOwn: true, InternalRpc: { CertFile: not "", KeyFile: not "" } })
        {
            warnings.Add("tls.ca_key_file does not renew the certificate for RPC, because cert_file takes precedence");
        }
    }

    private void Claim(string network, string name, string address)
    {
        string key = $"{network}:{address}";
        if (_inUse.TryGetValue(key, out string? other))
        {
            Refuse($"{name} address {address} already configured for {other}");
        }

        _inUse[key] = name;
    }

    private void CheckConnect()
    {
        Settings connect = settings.Section("connect");
        string provider = connect.Text("ca_provider") ?? string.Empty;
        if (provider is not ("" or "consul" or "vault" or "aws-pca"))
        {
            Refuse($"{provider} is not a valid CA provider");
        }

        foreach (string folder in connect.Texts("vault_credential_dirs").Where(static folder => !Path.IsPathRooted(folder)))
        {
            Refuse($"connect.vault_credential_dirs: {GoText.Quote(folder)} is not an absolute path");
        }

        if (config.Server.Enabled && (settings.Section("auto_encrypt").Flag("tls") ?? false))
        {
            Refuse("auto_encrypt.tls can only be used on a client.");
        }

        if (!config.Server.Enabled && (settings.Section("auto_encrypt").Flag("allow_tls") ?? false))
        {
            Refuse("auto_encrypt.allow_tls can only be used on a server.");
        }
    }

    private void WarnOfAutoEncrypt()
    {
        if (config.Tls is { AutoEncrypt.AllowTls: true, InternalRpc.VerifyIncoming: false })
        {
            warnings.Add(
                "if auto_encrypt.allow_tls is turned on, either verify_incoming or verify_incoming_rpc should be enabled. It is necessary to turn it "
                + "off during a migration to TLS, but it should definitely be turned on afterwards.");
        }
    }

    private void WarnOfServers()
    {
        const string Table = "See https://www.consul.io/docs/internals/consensus.html#deployment-table";
        ServerConfig server = config.Server;
        if (!server.Enabled)
        {
            return;
        }

        if (server.BootstrapExpect == 2)
        {
            warnings.Add($"bootstrap_expect = 2: A cluster with 2 servers will provide no failure tolerance. {Table}");
        }

        if (server.BootstrapExpect > 2 && server.BootstrapExpect % 2 == 0)
        {
            warnings.Add(
                "bootstrap_expect is even number: A cluster with an even number of servers does not achieve optimum fault "
                + $"tolerance. {Table}");
        }

        if (server.Bootstrap)
        {
            warnings.Add("bootstrap = true: do not enable unless necessary");
        }

        if (server.BootstrapExpect > 1)
        {
            warnings.Add($"bootstrap_expect > 0: expecting {server.BootstrapExpect} servers");
        }
    }

    private void CheckOpenFiles()
    {
        long needed = (long)config.Limits.HttpConnectionsPerClientMax + OpenFilesReserved;
        if (host.OpenFilesMax is { } limit && needed > limit)
        {
            RefuseHere(
                $"system allows a max of {limit} file descriptors, but limits.http_max_conns_per_client: "
                + $"{config.Limits.HttpConnectionsPerClientMax} needs at least {needed}");
        }
    }

    private void CheckSystem()
    {
        if (!host.HasUnixSockets && config.Addresses.Http.Concat(config.Addresses.Https).Any(static address => address.IsUnixSocket))
        {
            RefuseHere("addresses: this system has no Unix sockets; use an IP address");
        }

        if (host.IsWindows && config.Log.Syslog)
        {
            RefuseHere("enable_syslog: Windows has no syslog; use log_file");
        }

        HttpConfig http = config.Http;
        if (host.IsWindows && http.UnixSocketUser.Length + http.UnixSocketGroup.Length + http.UnixSocketMode.Length > 0)
        {
            RefuseHere("unix_sockets: on Windows a socket has no owner or mode; restrict the access list of its folder instead");
        }
    }

    private void WarnOfScripts()
    {
        if (config.Checks.EnableRemoteScripts && !config.Acl.Enabled && config.Http.AllowWriteFrom is not { Count: > 0 })
        {
            warnings.Add(
                "using enable-script-checks without ACLs and without allow_write_http_from is DANGEROUS, use "
                + "enable-local-script-checks instead, see "
                + "https://www.hashicorp.com/blog/protecting-consul-from-rce-risk-in-specific-configurations/");
        }
    }

    private void WarnOfMissingLocality(DnsTier tier, string key, string value)
    {
        if (value.Length == 0 && config.Dns.Prefer.Values.Contains(tier))
        {
            warnings.AddLoss($"dns_config.prefer cannot prefer this agent's {key}, because locality.{key} is not set");
        }
    }

    private static bool IsDatacenterName(string name)
    {
        return name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '-' or '_');
    }

    private void RefuseHere(string message) => host.Refuse(message, warnings);

    [System.Diagnostics.CodeAnalysis.DoesNotReturn]
    private static void Refuse(string message)
    {
        throw new ConfigRefusedException(message);
    }
}

/// <summary>What the building learnt and the configuration does not hold.</summary>
internal sealed record ValidationFacts(ErrorList Mistakes, string? EncryptMistake, bool DnsHasUnixSocket);
