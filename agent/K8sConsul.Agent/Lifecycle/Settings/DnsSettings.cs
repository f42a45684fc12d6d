using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Dns;

namespace K8sConsul.Agent.Lifecycle.Settings;

/// <summary>What the configuration means for the DNS port.</summary>
internal static class DnsSettings
{
    public static DnsOptions Of(RuntimeConfig config)
    {
        DnsConfig dns = config.Dns;
        return new DnsOptions
        {
            Datacenter = config.Identity.Datacenter,
            NodeName = config.Identity.NodeName,
            Locality = new DnsLocality(config.Identity.Region, config.Identity.Zone),
            Domain = dns.Domain,
            AltDomain = dns.AltDomain,
            AllowStale = dns.AllowStale,
            MaxStale = dns.MaxStale,
            NodeTtl = dns.NodeTtl,
            ServiceTtl = dns.ServiceTtl,
            Prefer = dns.Prefer,
            MultipleTags = dns.MultipleTags,
            OnlyPassing = dns.OnlyPassing,
            EnableTruncate = dns.EnableTruncate,
            UdpAnswerLimit = dns.UdpAnswerLimit,
            ARecordLimit = dns.ARecordLimit,
            DisableCompression = dns.DisableCompression,
            EnableAdditionalNodeMetaTxt = dns.NodeMetaTxt,
            Soa = new SoaOptions
            {
                Refresh = dns.Soa.RefreshSeconds,
                Retry = dns.Soa.RetrySeconds,
                Expire = dns.Soa.ExpireSeconds,
                MinTtl = dns.Soa.MinTtlSeconds,
            },
            UseCache = dns.UseCache,
            CacheMaxAge = dns.CacheMaxAge,
            Recursors = dns.Recursors,
            RecursorTimeout = dns.RecursorTimeout,
            RecursorStrategy = dns.RecursorStrategy == DnsRecursorStrategy.Random ? RecursorStrategy.Random : RecursorStrategy.Sequential,
            TranslateWanAddresses = config.Addresses.TranslateWan,
        };
    }
}
