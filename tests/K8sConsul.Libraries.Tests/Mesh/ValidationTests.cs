using static K8sConsul.Mesh.Tests.Samples;

namespace K8sConsul.Mesh.Tests;

public sealed class ValidationTests
{
    private const string Layer7 = "service-intentions a 'Sources':{'Name':'b','Permissions':{'Action':'deny','HTTP':{'PathExact':'/'}}}";
    private const string Ingress = "ingress-gateway g 'Listeners':{'Port':1,'Services':{'Name':'a'}}";
    private const string Permissive = "service-defaults a 'MutualTLSMode':'permissive'";

    [Theory]
    [InlineData("service-defaults a 'Protocol':'HTTP'", "")]
    [InlineData("service-defaults ", "Name is required")]
    [InlineData(@"service-defaults a\u0000b", "control characters")]
    [InlineData("service-defaults *", "wildcard")]
    [InlineData("service-defaults a 'Protocol':'udp'", "Protocol")]
    [InlineData("service-defaults a 'MutualTLSMode':'off'", "MutualTLSMode")]
    [InlineData("service-defaults a 'EnvoyExtensions':{'Name':'x'}", "would not enforce")]
    [InlineData("service-defaults a 'UpstreamConfig':{},'Destination':{}", "mutually exclusive")]
    [InlineData("service-defaults a 'UpstreamConfig':{'Overrides':[{}]}", "Name is required")]
    [InlineData("service-defaults a 'UpstreamConfig':{'Defaults':{'Name':'b'}}", "must be empty")]
    [InlineData("service-defaults a 'Destination':{'Addresses':['::1','a.example'],'Port':1}", "")]
    [InlineData("service-defaults a 'Destination':{'Addresses':'*.example','Port':1}", "neither")]
    [InlineData("proxy-defaults other", "only \"global\"")]
    [InlineData("proxy-defaults global 'Config':{'protocol':1}", "must be a string")]
    [InlineData("proxy-defaults global 'Config':{'envoy_public_listener_json':'{}'}", "would not enforce")]
    [InlineData("proxy-defaults global 'AccessLogs':{'Type':'file'}", "path must be specified")]
    [InlineData("service-router a 'Routes':[{},null]", "")]
    [InlineData("service-router a 'Routes':{'Destination':{'PrefixRewrite':'/'}}", "PrefixRewrite without")]
    [InlineData("service-router a 'Routes':{'Destination':{'RetryOn':'always'}}", "retry condition")]
    [InlineData(@"service-router a 'Routes':{'Destination':{'RequestHeaders':{'Set':{'a':'b\r\nc: d'}}}}", "control character")]
    [InlineData("service-splitter a", "no splits")]
    [InlineData("service-splitter a 'Splits':{'Weight':99.99}", "must be 100, not 99.990000")]
    [InlineData("service-splitter a 'Splits':[{'Weight':33.333},{'Weight':66.666,'Service':'b'}]", "")]
    [InlineData("service-splitter a 'Splits':[{'Weight':150},{'Weight':-50,'Service':'b'}]", "between 0 and 100")]
    [InlineData("service-splitter a 'Splits':[{'Weight':50},{'Weight':50,'Service':'a'}]", "more than once")]
    [InlineData("service-splitter a 'Splits':[{'Weight':50},{'Weight':50,'RequestHeaders':{}}]", "more than once")]
    [InlineData("service-splitter a 'Splits':[{'Weight':50},{'Weight':50,'RequestHeaders':{'Set':{'x':'1'}}}]", "")]
    [InlineData("service-splitter a 'Splits':[{'Weight':100,'ResponseHeaders':{'Remove':'x'}},{'RequestHeaders':{'Remove':'x'}}]", "")]
    [InlineData("service-splitter a 'Splits':[{'Weight':100,'RequestHeaders':{'Set':{'x':'1','y':'2'}}},"
        + "{'RequestHeaders':{'Set':{'y':'2','x':'1'}}}]", "more than once")]
    [InlineData("service-resolver a 'Subsets':{'V1':{}}", "lower case")]
    [InlineData("service-resolver a 'Subsets':{'v1':{'Filter':'=='}}", "not a valid expression")]
    [InlineData("service-resolver a 'Subsets':{'v1':{'Filter':'"
        + "a matches `(a?b?c?d?e?f?g?h?i?j?k?l?m?n?o?p?q?r?){1000}` or b matches `(a?b?c?d?e?f?g?h?i?j?k?l?m?n?o?p?q?r?){1000}` or "
        + "c matches `(a?b?c?d?e?f?g?h?i?j?k?l?m?n?o?p?q?r?){1000}`'}}", "more than the limit of 100000")]
    [InlineData("service-resolver a 'DefaultSubset':'q'", "DefaultSubset \"q\" is not a valid subset")]
    [InlineData("service-resolver a 'Redirect':{}", "Redirect is empty")]
    [InlineData("service-resolver a 'Redirect':{'Service':'b','Peer':'p','Datacenter':'d'}", "Peer cannot")]
    [InlineData("service-resolver a 'Failover':{'*':{}}", "is required")]
    [InlineData("service-resolver a 'Failover':{'*':{'Targets':{'ServiceSubset':'q'}}}", "not a valid subset")]
    [InlineData("service-resolver a 'ConnectTimeout':'-1s'", ">= 0")]
    [InlineData("service-resolver a 'LoadBalancer':{'HashPolicies':{'SourceIP':true}}", "ring_hash or maglev")]
    [InlineData("service-resolver a 'LoadBalancer':{'Policy':'maglev','HashPolicies':{'Field':'header'}}", "together")]
    [InlineData(Layer7, "")]
    [InlineData("service-intentions a", "At least one source")]
    [InlineData("service-intentions a 'Sources':{'Name':'b*','Action':'deny'}", "partial values")]
    [InlineData("service-intentions a 'Sources':{'Name':'b'}", "Action must be set")]
    [InlineData("service-intentions a 'Sources':[{'Name':'b','Action':'deny'},{'Name':'b','Action':'deny'}]", "more than once")]
    [InlineData("service-intentions a 'Sources':{'Name':'b','Permissions':{'Action':'allow','HTTP':{}}}", "not be empty")]
    [InlineData("service-intentions * 'Sources':{'Name':'b','Permissions':{}}", "wildcarded destinations")]
    [InlineData("mesh mesh 'TLS':{'Incoming':{'TLSMinVersion':'TLSv1_3','TLSMaxVersion':'TLS_AUTO'}}", "")]
    [InlineData("mesh mesh 'TLS':{'Incoming':{'TLSMinVersion':'TLSv1_3','TLSMaxVersion':'TLSv1_2'}}", "less than")]
    [InlineData("ingress-gateway g 'Listeners':[{'Port':1},{'Port':1}]", "two listeners")]
    [InlineData("ingress-gateway g 'Listeners':{'Port':1,'Services':[{'Name':'a'},{'Name':'b'}]}", "'http' (listener on port 1)")]
    [InlineData("ingress-gateway g 'Listeners':{'Port':1,'Protocol':'http','Services':{'Name':'a','Hosts':['*.b:80','*']}}", "")]
    [InlineData("ingress-gateway g 'Listeners':{'Port':1,'Protocol':'http','Services':{'Name':'a','Hosts':'b.*'}}", "leftmost")]
    [InlineData("ingress-gateway g 'TLS':{'SDS':{'ClusterName':'c'}}", "would not enforce")]
    [InlineData("ingress-gateway g 'Forwarding':{'TrustedProxies':['10.0.0.0/8','::1'],'ProxyProtocol':true}", "")]
    [InlineData("ingress-gateway g 'Forwarding':{'TrustedProxies':['lb.test']}", "Forwarding.TrustedProxies")]
    [InlineData("ingress-gateway g 'Forwarding':{'ProxyProtocol':true}", "needs TrustedProxies")]
    [InlineData("terminating-gateway g 'Services':{'Name':'a','KeyFile':'k'}", "must have a CertFile")]
    [InlineData("exported-services default 'Services':{'Name':'a','Consumers':{}}", "must name a peer")]
    [InlineData("sameness-group p", "not supported")]
    public void One_entry(string entry, string error) => AssertError(error, Entry(entry).Validate());

    [Theory]
    [InlineData("'PathExact':'a'", "start with '/'")]
    [InlineData("'PathExact':'/','PathRegex':'/'", "at most one")]
    [InlineData("'PathRegex':'a)|(b'", "PathRegex is invalid")]
    [InlineData("'PathRegex':'a{1000}b{1000}'", "PathRegex is invalid: error parsing regexp: expression too large")]
    [InlineData("'Methods':['get','GET']", "more than once")]
    [InlineData("'Methods':'FETCH'", "invalid method")]
    [InlineData("'Header':{'Name':'a'}", "only contain one")]
    [InlineData("'Header':{'Name':'a','Present':true,'Exact':'b'}", "only contain one")]
    [InlineData("'Header':{'Name':'a','Present':true,'IgnoreCase':true}", "IgnoreCase")]
    [InlineData("'Header':{'Name':':scheme','Present':true}", "not a valid header name")]
    public void Routes_and_permissions_share_their_rules(string match, string error)
    {
        AssertError(error, Entry("service-router a 'Routes':{'Match':{'HTTP':{" + match + "}}}").Validate());
        AssertError(error, Entry(Layer7.Replace("'PathExact':'/'", match, StringComparison.Ordinal)).Validate());
    }

    [Theory]
    [InlineData(Layer7, "incompatible with L7")]
    [InlineData(Layer7, "", AllHttp, "service-defaults a")]
    [InlineData("service-defaults a 'Protocol':'tcp'", "incompatible with L7", AllHttp, Layer7)]
    [InlineData(Ingress, "listener protocol", AllHttp)]
    [InlineData(AllHttp, "listener protocol", Ingress)]
    [InlineData("service-defaults b 'Protocol':'grpc'", "inconsistent protocols", "service-resolver a 'Redirect':{'Service':'b'}")]
    [InlineData("service-resolver b", "subset named", "service-resolver a 'Redirect':{'Service':'b','ServiceSubset':'v'}")]
    [InlineData("service-defaults other 'Protocol':'http'", "", "service-router broken", Layer7)]
    [InlineData(Permissive, "AllowEnablingPermissiveMutualTLS")]
    [InlineData(Permissive, "", Permissive)]
    [InlineData(Permissive, "", "mesh mesh 'AllowEnablingPermissiveMutualTLS':true")]
    public void A_write_among_other_entries(string entry, string error, params string[] stored) =>
        AssertError(error, ConfigEntryGraph.CheckWrite(Entries(stored), Entry(entry)));

    [Theory]
    [InlineData("service-router a", "does not permit advanced routing")]
    [InlineData(Layer7, "incompatible with L7")]
    [InlineData("service-resolver a", "")]
    public void A_protocol_in_use_cannot_be_deleted(string user, string error) =>
        AssertError(error, ConfigEntryGraph.CheckDelete(Entries(AllHttp, user), "proxy-defaults", "global"));

    [Theory]
    [InlineData("service-resolver a 'Failover':{'*':{'Targets':{'Service':'b'}}}", "Service:a", "Service:a! Service:b")]
    [InlineData("service-resolver a 'Redirect':{'Service':'b','Peer':'p'}", "Service:a", "Service:a!")]
    [InlineData(Layer7, "Intentions:a", "Intentions:a!")]
    [InlineData(Ingress, "Service:g", "Mesh:g!")]
    [InlineData(AllHttp, "", "Mesh:global!")]
    [InlineData("inline-certificate c", "Mesh:c", "Mesh:c!")]
    public void Required_rights(string entry, string read, string write)
    {
        Assert.Equal((read, write), (Show(Entry(entry).ReadRights()), Show(Entry(entry).WriteRights())));

        static string Show(IEnumerable<AclRight> rights) =>
            string.Join(' ', rights.Select(right => $"{right.Scope}:{right.Name}{(right.Write ? "!" : "")}"));
    }
}
