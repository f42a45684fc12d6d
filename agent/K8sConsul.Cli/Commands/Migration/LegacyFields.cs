using K8sConsul.Go;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>The fields that the records of Consul 1.8.7 have.</summary>
internal static class LegacyFields
{
    private const string Entry = "Kind Name Meta ";
    private const string Target = "Service ServiceSubset Namespace ";
    private const string Grants = "Description Policies ServiceIdentities NodeIdentities ";

    private const string AuthMethodSettings = "JWTSupportedAlgs BoundAudiences BoundIssuer ClaimMappings ListClaimMappings "
        + "OIDCDiscoveryURL OIDCDiscoveryCACert JWKSURL JWKSCACert JWTValidationPubKeys ExpirationLeeway NotBeforeLeeway ClockSkewLeeway "
        + "Host CACert ServiceAccountJWT";

    /// <summary>By path, which begins with the kind of an item or config entry. A path without a row keeps all its fields.</summary>
    private static readonly Dictionary<string, string> _known = new(StringComparer.Ordinal)
    {
        [ItemId.NodeKind] = "ID Node Address Datacenter TaggedAddresses NodeMeta Service Check Checks",
        [ItemId.Service] = "Kind ID Node Service Tags Address TaggedAddresses Meta Port Weights EnableTagOverride Proxy Connect "
            + "LocallyRegisteredAsSidecar",
        ["service.Proxy"] =
            "DestinationServiceName DestinationServiceID LocalServiceAddress LocalServicePort Config Upstreams MeshGateway Expose",
        ["service.Proxy.Upstreams"] =
            "DestinationType DestinationNamespace DestinationName Datacenter LocalBindAddress LocalBindPort Config MeshGateway",
        [ItemId.Check] = "Node CheckID Name Status Notes Output ServiceID ServiceName ServiceTags Type Definition",
        ["check.Definition"] = "AliasNode AliasService Body DeregisterCriticalServiceAfter DockerContainerID GRPC GRPCUseTLS HTTP Header "
            + "Interval Method OutputMaxSize ScriptArgs Shell TCP TLSSkipVerify TTL Timeout",
        [ItemId.Query] = "ID Name Session Token Template Service DNS",
        ["prepared query.Service"] = "Service Failover OnlyPassing IgnoreCheckIDs Near Tags NodeMeta ServiceMeta Connect",
        ["prepared query.Service.Failover"] = "NearestN Datacenters",
        [ItemId.Session] = "ID Name Node LockDelay Behavior TTL NodeChecks ServiceChecks",
        [ItemId.Autopilot] = "CleanupDeadServers LastContactThreshold MaxTrailingLogs MinQuorum ServerStabilizationTime RedundancyZoneTag "
            + "DisableUpgradeMigration UpgradeVersionTag",
        [ItemId.Policy] = "ID Name Description Rules Syntax Datacenters",
        [ItemId.Token] = Grants + "AccessorID SecretID Roles Rules Type Local AuthMethod CreateTime ExpirationTime",
        [ItemId.Role] = Grants + "ID Name",
        [ItemId.AuthMethod] = "Name Type DisplayName Description MaxTokenTTL TokenLocality Config",
        [ItemId.CaRoot] = "ID Name Active SerialNumber SigningKeyID ExternalTrustDomain NotBefore NotAfter RootCert IntermediateCerts "
            + "SigningCert SigningKey RotatedOutAt PrivateKeyType PrivateKeyBits",
        [ItemId.CaConfig] = "ClusterID Provider Config State ForceWithoutCrossSigning",
        ["proxy-defaults"] = Entry + "Config MeshGateway Expose",
        ["service-defaults"] = Entry + "Protocol MeshGateway Expose ExternalSNI",
        ["service-resolver"] = Entry + "DefaultSubset Subsets Redirect Failover ConnectTimeout",
        ["service-resolver.Redirect"] = Target + "Datacenter",
        ["service-resolver.Failover.*"] = Target + "Datacenters",
        ["service-splitter"] = Entry + "Splits",
        ["service-splitter.Splits"] = Target + "Weight",
        ["service-router"] = Entry + "Routes",
        ["service-router.Routes.Match.HTTP"] = "PathExact PathPrefix PathRegex Header QueryParam Methods",
        ["service-router.Routes.Match.HTTP.Header"] = "Name Present Exact Prefix Suffix Regex Invert",
        ["service-router.Routes.Destination"] = Target + "PrefixRewrite RequestTimeout NumRetries RetryOnConnectFailure RetryOnStatusCodes",
        ["ingress-gateway"] = Entry + "TLS Listeners",
        ["ingress-gateway.TLS"] = "Enabled",
        ["ingress-gateway.Listeners"] = "Port Protocol Services",
        ["ingress-gateway.Listeners.Services"] = "Name Hosts Meta",
        ["terminating-gateway"] = Entry + "Services",
        ["terminating-gateway.Services"] = "Name CAFile CertFile KeyFile SNI",
    };

    public static bool HasAuthMethodSetting(string key) => AuthMethodSettings.Split(' ').Contains(key, StringComparer.OrdinalIgnoreCase);

    public static bool HasKind(string kind) => _known.ContainsKey(kind);

    /// <summary>Removes all other fields, and reports those that were set.</summary>
    public static void Prune(Fields fields, string path, ItemId item, Findings findings)
    {
        string[]? known = _known.GetValueOrDefault(path)?.Split(' ');
        foreach (string name in fields.Names.Where(static name => name is not ("CreateIndex" or "ModifyIndex" or "Hash")))
        {
            if (known?.Contains(name, StringComparer.Ordinal) == false)
            {
                if (fields.Has(name) && fields.Text(name) != "default")
                {
                    findings.Add(Severity.Loss, item, $"Consul 1.8.7 has no field {GoText.Quote(name)}");
                }

                fields.Remove(name);
            }

            foreach (Fields child in fields[name] is Fields map ? [map] : fields.Maps(name))
            {
                Prune(child, _known.ContainsKey(path + ".*") ? path + ".*" : $"{path}.{name}", item, findings);
            }
        }
    }
}
