using K8sConsul.Agent.Configuration;
using K8sConsul.Cli.GoFlags;

namespace K8sConsul.Cli.Commands.Agent;

/// <summary>The flags of <c>consul agent</c>. All but a few are configuration keys with another spelling.</summary>
internal sealed class AgentFlags
{
    private static readonly Row[] _texts =
    [
        new("advertise", "advertise_addr", "The address at which other agents reach this one. Default: -bind."),
        new("advertise-wan", "advertise_addr_wan", "The address at which other datacenters reach this agent."),
        new("alt-domain", "alt_domain", "A second DNS domain with the same names."),
        new("bind", "bind_addr", "The local address for gossip and server RPC."),
        new("client", "client_addr", "The local addresses for HTTP, HTTPS and DNS. Default: 127.0.0.1."),
        new("data-dir", "data_dir", "Where the agent keeps its data. Required without -dev."),
        new("datacenter", "datacenter", "The datacenter's name. Default: dc1."),
        new("default-query-time", "default_query_time", "How long a blocking query without ?wait waits. Default: 5m."),
        new("domain", "domain", "The DNS domain. Default: consul."),
        new("encrypt", "encrypt", "The key that encrypts gossip, from 'consul keygen'."),
        new("log-file", "log_file", "Also writes the log to this file or directory."),
        new("log-level", "log_level", "trace, debug, info, warn or error. Default: info."),
        new("log-rotate-duration", "log_rotate_duration", "The age at which a log file is rotated. Default: 24h."),
        new("max-query-time", "max_query_time", "The upper limit of a blocking query's ?wait. Default: 10m."),
        new("node", "node_name", "The node's name, unique in its datacenter. Default: the host name."),
        new("node-id", "node_id", "The node's UUID. Default: one that the agent generates and stores."),
        new("pid-file", "pid_file", "Writes the process ID to this file."),
        new("retry-interval", "retry_interval", "The pause after a failed join. Default: 30s, after shorter ones at first."),
        new("retry-interval-wan", "retry_interval_wan", "The pause after a failed WAN join. Default: 30s, after shorter ones at first."),
        new("segment", "segment", "Refused: network segments are not supported."),
        new("serf-lan-bind", "serf_lan", "The local address for LAN gossip. Default: -bind."),
        new("serf-wan-bind", "serf_wan", "The local address for WAN gossip. Default: -bind."),
        new("ui-content-path", "ui_content_path", "The URL path of the web UI. Default: /ui/."),
        new("ui-dir", "ui_dir", "Serves this directory in place of the built-in web UI."),
    ];

    private static readonly Row[] _switches =
    [
        new("auto-reload-config", "auto_reload_config", "Reloads the configuration when its files or certificates change."),
        new("bootstrap", "bootstrap", "This server elects itself. Give it to one server at most."),
        new("disable-host-node-id", "disable_host_node_id", "With false, the node ID is derived from the host's ID."),
        new("disable-keyring-file", "disable_keyring_file", "Keeps gossip keys in memory only."),
        new("enable-local-script-checks", "enable_local_script_checks", "Allows script checks in configuration files only."),
        new("enable-script-checks", "enable_script_checks", "Allows script checks, also those registered over HTTP."),
        new("log-json", "log_json", "Writes each log line as a JSON object."),
        new("non-voting-server", "non_voting_server", "The old name of -read-replica."),
        new("read-replica", "read_replica", "The server receives the replicated data and serves reads, but does not vote."),
        new("rejoin", "rejoin_after_leave", "Joins the last known members, even after a graceful leave."),
        new("server", "server", "Runs a server instead of a client agent."),
        new("syslog", "enable_syslog", "Also writes the log to syslog."),
        new("ui", "ui", "Serves the web UI."),
    ];

    private static readonly Row[] _numbers =
    [
        new("bootstrap-expect", "bootstrap_expect", "The first election starts when this many servers have joined."),
        new("check_output_max_size", "check_output_max_size", "The bytes of a check's output that are kept. Default: 4096."),
        new("dns-port", "ports.dns", "The port for DNS. Default: 8600."),
        new("grpc-port", "ports.grpc", "The port for Nomad's mesh proxies. It does not serve xDS."),
        new("grpc-tls-port", "ports.grpc_tls", "The port for Nomad's mesh proxies, with TLS."),
        new("http-port", "ports.http", "The port for HTTP. Default: 8500."),
        new("https-port", "ports.https", "The port for HTTPS. Default: none."),
        new("log-rotate-bytes", "log_rotate_bytes", "The size at which a log file is rotated. Default: no limit."),
        new("log-rotate-max-files", "log_rotate_max_files", "How many rotated log files are kept. Default: all."),
        new("protocol", "protocol", "The Consul protocol version to announce, 2 or 3."),
        new("raft-protocol", "raft_protocol", "The Raft protocol version. Only 3 is implemented."),
        new("retry-max", "retry_max", "The agent exits after this many failed retries of a join. Default: no limit."),
        new("retry-max-wan", "retry_max_wan", "Like -retry-max, for the WAN."),
        new("serf-lan-port", "ports.serf_lan", "The port for LAN gossip. Default: 8301."),
        new("serf-wan-port", "ports.serf_wan", "The port for WAN gossip. Default: 8302."),
        new("server-port", "ports.server", "The port for server RPC. Default: 8300."),
    ];

    private static readonly Row[] _lists =
    [
        new("allow-write-http-from", "http_config.allow_write_http_from", "A CIDR block that may write over HTTP. Repeatable."),
        new("join", "start_join", "The older form of -retry-join. Repeatable."),
        new("join-wan", "start_join_wan", "The older form of -retry-join-wan. Repeatable."),
        new("primary-gateway", "primary_gateways", "Refused: federation through mesh gateways is not supported."),
        new("recursor", "recursors", "A DNS server for names outside the domain. Repeatable."),
        new("retry-join", "retry_join", "An agent to join, with retries; also provider=aws, provider=k8s or exec=. Repeatable."),
        new("retry-join-wan", "retry_join_wan", "A server of another datacenter to join, with retries. Repeatable."),
        new("serf-lan-allowed-cidrs", "serf_lan_allowed_cidrs", "A CIDR block that LAN members must be in. Repeatable."),
        new("serf-wan-allowed-cidrs", "serf_wan_allowed_cidrs", "A CIDR block that WAN members must be in. Repeatable."),
    ];

    private readonly List<string> _paths = [];
    private readonly List<(string Path, Flag<string?> Flag)> _textFlags = [];
    private readonly List<(string Path, Flag<bool?> Flag)> _switchFlags = [];
    private readonly List<(string Path, Flag<long?> Flag)> _numberFlags = [];
    private readonly List<(string Path, ListFlag<string> Flag)> _listFlags = [];
    private readonly ListFlag<KeyValuePair<string, string>> _nodeMeta;
    private readonly ListFlag<string> _fragments;
    private readonly Flag<bool?> _devMode;
    private readonly Flag<string> _format;

    public AgentFlags(FlagSet flags)
    {
        foreach (Row row in _texts)
        {
            // The one flag that the help counts among those of the HTTP API, as other commands have it there.
            FlagGroup group = row.Name is "datacenter" ? FlagGroup.HttpApi : FlagGroup.Command;
            _textFlags.Add((row.Path, flags.Optional(row.Name, row.Usage, FlagKinds.ConsulString, group)));
        }

        foreach (Row row in _switches)
        {
            _switchFlags.Add((row.Path, flags.Optional(row.Name, row.Usage, FlagKinds.ConsulBool)));
        }

        foreach (Row row in _numbers)
        {
            _numberFlags.Add((row.Path, flags.Optional(row.Name, row.Usage, FlagKinds.ConsulInt)));
        }

        foreach (Row row in _lists)
        {
            _listFlags.Add((row.Path, flags.Strings(row.Name, row.Usage)));
        }

        _nodeMeta = flags.List<KeyValuePair<string, string>>("node-meta", "Node metadata as `key:value`. Repeatable.", ParseNodeMeta);
        flags.List<string>("config-dir", "Reads the .hcl and .json files of a directory, sorted by name. Repeatable.", TakePath);
        flags.List<string>("config-file", "Reads a .hcl or .json file. Repeatable.", TakePath);
        _format = flags.String("config-format", "Reads every file as hcl or json, whatever its name.");
        _devMode = flags.Optional("dev", "Runs one server that keeps its data in memory, for development.", FlagKinds.ConsulBool);
        _fragments = flags.Strings("hcl", "Configuration in HCL, as in a file. Repeatable.");
    }

    /// <summary>After parsing: where the configuration comes from.</summary>
    public ConfigInputs ToInputs()
    {
        var values = new ConfigFlagValues();
        foreach ((string path, Flag<string?> flag) in _textFlags)
        {
            if (flag.Value is { } text)
            {
                values.Set(path, text);
            }
        }

        foreach ((string path, Flag<bool?> flag) in _switchFlags)
        {
            if (flag.Value is { } value)
            {
                values.Set(path, value);
            }
        }

        foreach ((string path, Flag<long?> flag) in _numberFlags)
        {
            if (flag.Value is { } number)
            {
                values.Set(path, number);
            }
        }

        foreach ((string path, ListFlag<string> flag) in _listFlags)
        {
            foreach (string item in flag.Values)
            {
                values.Add(path, item);
            }
        }

        foreach ((string name, string value) in _nodeMeta.Values)
        {
            values.AddPair("node_meta", name, value);
        }

        return new ConfigInputs
        {
            DevMode = _devMode.Value ?? false,
            Paths = [.. _paths],
            Format = _format.Value,
            Flags = values,
            HclFragments = _fragments.Values,
        };
    }

    /// <summary>Files and directories share one list, so that their order on the command line holds.</summary>
    private bool TakePath(string text, out string value, out string error)
    {
        _paths.Add(text);
        return FlagKinds.ParseString(text, out value, out error);
    }

    /// <summary>Without a colon the value is empty.</summary>
    private static bool ParseNodeMeta(string text, out KeyValuePair<string, string> value, out string error)
    {
        int colon = text.IndexOf(':', StringComparison.Ordinal);
        value = colon < 0 ? new(text, string.Empty) : new(text[..colon], text[(colon + 1)..]);
        error = string.Empty;
        return true;
    }

    private sealed record Row(string Name, string Path, string Usage);
}
