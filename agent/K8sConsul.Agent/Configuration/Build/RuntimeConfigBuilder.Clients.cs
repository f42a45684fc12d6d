using K8sConsul.Agent.Configuration.Schema;
using K8sConsul.Go;

namespace K8sConsul.Agent.Configuration;

/// <summary>What clients of the agent meet: DNS, HTTP, limits.</summary>
internal sealed partial class RuntimeConfigBuilder
{
    private const string DefaultUiPath = "/ui/";

    /// <summary>Timers take no more than about 49 days.</summary>
    private static readonly TimeSpan _httpTimeoutMax = TimeSpan.FromDays(30);

    private DnsConfig Dns()
    {
        Settings dns = _settings.Section("dns_config");
        var serviceTtl = new SortedDictionary<string, TimeSpan>(StringComparer.Ordinal);
        foreach ((string name, string text) in dns.TextMap("service_ttl"))
        {
            serviceTtl[name] = _values.Duration($"dns_config.service_ttl[{GoText.Quote(name)}]", text);
        }

        Settings soa = dns.Section("soa");
        return new DnsConfig
        {
            Domain = WithFinalDot(Text("domain")),
            AltDomain = WithFinalDot(Text("alt_domain")),
            AllowStale = dns.Flag("allow_stale") ?? false,
            MaxStale = Duration("dns_config", "max_stale"),
            NodeTtl = Duration("dns_config", "node_ttl"),
            ServiceTtl = serviceTtl,
            Prefer = Preferences(dns),
            MultipleTags = dns.Flag("multiple_tags") ?? false,
            OnlyPassing = dns.Flag("only_passing") ?? false,
            EnableTruncate = dns.Flag("enable_truncate") ?? false,
            UdpAnswerLimit = Integer(dns, "udp_answer_limit"),
            ARecordLimit = Integer(dns, "a_record_limit"),
            DisableCompression = dns.Flag("disable_compression") ?? false,
            Recursors = Recursors(),
            RecursorTimeout = _values.Duration("recursor_timeout", dns.Text("recursor_timeout")),
            RecursorStrategy = Strategy(dns.Text("recursor_strategy") ?? string.Empty),
            UseCache = dns.Flag("use_cache") ?? false,
            CacheMaxAge = Duration("dns_config", "cache_max_age"),
            NodeMetaTxt = dns.Flag("enable_additional_node_meta_txt") ?? false,
            Soa = new SoaConfig(Seconds(soa, "refresh"), Seconds(soa, "retry"), Seconds(soa, "expire"), Seconds(soa, "min_ttl")),
        };
    }

    private SortedDictionary<string, DnsTier> Preferences(Settings dns)
    {
        var preferences = new SortedDictionary<string, DnsTier>(StringComparer.Ordinal);
        foreach ((string name, string text) in dns.TextMap("prefer"))
        {
            DnsTier? tier = text switch
            {
                "node" => DnsTier.Node,
                "zone" => DnsTier.Zone,
                "region" => DnsTier.Region,
                "all" => DnsTier.All,
                _ => null,
            };
            if (tier is null)
            {
                Mistakes.Add($"dns_config.prefer[{GoText.Quote(name)}]: {GoText.Quote(text)} is not node, zone, region or all");
                continue;
            }

            if (name.Length == 0 || name.AsSpan()[..^1].Contains('*'))
            {
                Mistakes.Add($"dns_config.prefer[{GoText.Quote(name)}]: use the name of a service, or a prefix that ends with *");
                continue;
            }

            // Queries are looked up in lower case.
            preferences[name.ToLowerInvariant()] = tier.Value;
        }

        return preferences;
    }

    private DnsRecursorStrategy Strategy(string name)
    {
        switch (name)
        {
            case "random":
                return DnsRecursorStrategy.Random;
            case "" or "sequential":
                return DnsRecursorStrategy.Sequential;
            default:
                Mistakes.Add($"dns_config.recursor_strategy: invalid strategy: {GoText.Quote(name)}");
                return DnsRecursorStrategy.Sequential;
        }
    }

    private HttpConfig Http()
    {
        Settings http = _settings.Section("http_config");
        Settings sockets = _settings.Section("unix_sockets");
        return new HttpConfig
        {
            BlockEndpoints = http.Texts("block_endpoints"),
            ResponseHeaders = http.TextMap("response_headers"),
            AllowWriteFrom = http.Has("allow_write_http_from")
                ? _values.Networks("allow_write_http_from", http.Texts("allow_write_http_from"))
                : null,
            UseCache = http.Flag("use_cache") ?? false,
            HeaderBytesMax = Integer(http, "max_header_bytes"),
            UnixSocketUser = sockets.Text("user") ?? string.Empty,
            UnixSocketGroup = sockets.Text("group") ?? string.Empty,
            UnixSocketMode = sockets.Text("mode") ?? string.Empty,
            DisableUnprintableCharFilter = Flag("disable_http_unprintable_char_filter"),

            // Unlike in Consul it is off unless asked for, because applications may already write such keys.
            ValidatesKvKeys = _settings.Flag("disable_kv_key_validation") == false,
            Timeouts = Timeouts(),
        };
    }

    /// <summary>The section is of Consul 1.9, the single keys are those of before.</summary>
    private UiConfig Ui()
    {
        Settings ui = _settings.Section("ui_config");
        string path = (ui.Text("content_path") ?? _settings.Text("ui_content_path") ?? DefaultUiPath).Trim('/');
        return new UiConfig
        {
            Enabled = ui.Flag("enabled") ?? Flag("ui"),
            Directory = ui.Text("dir") ?? _settings.Text("ui_dir") ?? string.Empty,
            ContentPath = path.Length == 0 ? "/" : $"/{path}/",
        };
    }

    private LimitsConfig Limits()
    {
        Settings limits = _settings.Section("limits");
        bool hasHttpLimit = limits.Integer("http_max_conns_per_client") is not null;
        return new LimitsConfig
        {
            HttpConnectionsPerClientMax = hasHttpLimit ? Integer(limits, "http_max_conns_per_client") : HttpConnectionsPerClientDefault,
            HttpProxyConnectionsMax = hasHttpLimit ? 0 : ProxyConnectionsMax(),
            HttpsHandshakeTimeout = Duration("limits", "https_handshake_timeout"),
            RpcHandshakeTimeout = Duration("limits", "rpc_handshake_timeout"),
            RpcClientTimeout = Duration("limits", "rpc_client_timeout"),
            RpcRate = Rate(limits, "rpc_rate"),
            RpcBurstMax = Integer(limits, "rpc_max_burst"),
            RpcConnectionsPerClientMax = Integer(limits, "rpc_max_conns_per_client"),
            KvValueBytesMax = (ulong)(limits.Integer("kv_max_value_size") ?? 0),
            TxnRequestBytesMax = (ulong)(limits.Integer("txn_max_req_len") ?? 0),
            Requests = RequestLimitsOf(limits.Section("request_limits")),
        };
    }

    /// <summary>Proxies get at most half of the file descriptors that one ordinary client leaves.</summary>
    private int ProxyConnectionsMax() =>
        (int)Math.Clamp(((_host.OpenFilesMax ?? long.MaxValue) - HttpConnectionsPerClientDefault) / 2, 0, HttpProxyConnectionsMax);

    private HttpTimeouts Timeouts()
    {
        HttpTimeouts usual = HttpTimeouts.Default;
        TimeSpan read = HttpTimeout("read_timeout", usual.Read);
        TimeSpan write = HttpTimeout("write_timeout", usual.Write);
        if (write > TimeSpan.Zero && GoDuration.TryParse(Text("max_query_time"), out TimeSpan longest, out _) && write <= longest)
        {
            _warnings.Add("http_config.write_timeout is not longer than max_query_time: it will cut off blocking queries");
        }

        TimeSpan header = HttpTimeout("read_header_timeout", read > TimeSpan.Zero && read < usual.ReadHeader ? read : usual.ReadHeader);
        return new HttpTimeouts(header, read, write, HttpTimeout("idle_timeout", usual.Idle));
    }

    /// <summary>Zero or less is no timeout, as in Go.</summary>
    private TimeSpan HttpTimeout(string key, TimeSpan usual)
    {
        TimeSpan timeout = _settings.Section("http_config").Has(key) ? Duration("http_config", key) : usual;
        return timeout > TimeSpan.Zero && timeout <= _httpTimeoutMax ? timeout : Timeout.InfiniteTimeSpan;
    }

    private RequestLimits RequestLimitsOf(Settings limits)
    {
        RequestLimitMode mode = limits.Text("mode") switch
        {
            null or "" or "disabled" => RequestLimitMode.Disabled,
            "permissive" => RequestLimitMode.Permissive,
            "enforcing" => RequestLimitMode.Enforcing,
            string other => throw new ConfigRefusedException(
                $"limits.request_limits.mode: invalid mode {GoText.Quote(other)}; use disabled, permissive or enforcing"),
        };
        if (mode != RequestLimitMode.Disabled && !Flag("server"))
        {
            _warnings.Add("limits.request_limits has no effect on a client agent; use limits.rpc_rate");
        }

        return new RequestLimits(mode, Rate(limits, "read_rate"), Rate(limits, "write_rate"));
    }

    private static double Rate(Settings limits, string key) => limits.Real(key) is >= 0 and var rate ? rate : double.PositiveInfinity;

    private static uint Seconds(Settings soa, string key)
    {
        return (uint)(soa.Integer(key) ?? 0);
    }

    private static string WithFinalDot(string domain)
    {
        return domain.Length == 0 || domain.EndsWith('.') ? domain : domain + ".";
    }
}
