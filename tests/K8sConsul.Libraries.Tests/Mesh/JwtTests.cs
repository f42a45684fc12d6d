using K8sConsul.Mesh.ApiEntries;
using static K8sConsul.Mesh.Tests.Samples;

namespace K8sConsul.Mesh.Tests;

/// <summary>The rules for <c>jwt-provider</c> entries, and for the intentions that name them.</summary>
public sealed class JwtTests
{
    private const string Remote = "'JSONWebKeySet':{'Remote':{'URI':'https://id.test/keys'}}";
    private const string Provider = "jwt-provider sso " + Remote;
    private const string Sso = "'JWT':{'Providers':{'Name':'sso'}}";
    private const string ForAll = "service-intentions db " + Sso + ",'Sources':{'Name':'web','Action':'allow'}";
    private const string ForPath =
        "service-intentions db 'Sources':{'Name':'web','Permissions':{'Action':'allow','HTTP':{'PathPrefix':'/a'}," + Sso + "}}";

    [Theory]
    [InlineData("'Issuer':'a'", "JSONWebKeySet is required")]
    [InlineData("'JSONWebKeySet':{}", "exactly one of Local or Remote")]
    [InlineData("'JSONWebKeySet':{'Local':{'Filename':'/a'},'Remote':{'URI':'https://a'}}", "exactly one of Local or Remote")]
    [InlineData("'JSONWebKeySet':{'Local':{'Filename':'/a'}}", "")]
    [InlineData("'JSONWebKeySet':{'Local':{'JWKS':'{}'}}", "base64")]
    [InlineData(Remote + ",'Locations':[{'Header':{'Name':'T'}},{'Cookie':{'Name':'t'}},{'query_param':{'Name':'t'}}]", "")]
    [InlineData(Remote + ",'Locations':{'Header':{'Name':'T'},'Cookie':{'Name':'t'}}", "Locations[0]: must set exactly one")]
    [InlineData(Remote + ",'Locations':{'Cookie':{}}", "Name is required")]
    [InlineData(Remote + ",'Locations':{'Header':{'Name':'Host'}}", "cannot be used")]
    [InlineData(Remote + ",'Forwarding':{'HeaderName':'a b'}", "not a valid header name")]
    [InlineData(Remote + ",'Forwarding':{'HeaderName':'authorization'}", "the token itself")]
    [InlineData(Remote + ",'ClockSkewSeconds':-1", "negative")]
    [InlineData(Remote + ",'CacheConfig':{'Size':100001}", "between")]
    public void A_provider_is_validated(string members, string error) => AssertError(error, Entry("jwt-provider a " + members).Validate());

    [Theory]
    [InlineData("{'keys':[{'kty':'OKP'},{'kty':'RSA','n':'AQAB','e':'AQAB'}]}", "")]
    [InlineData("{'keys':[{'kty':'EC','d':'AQAB'}]}", "private or symmetric")]
    [InlineData("{'keys':[{'kty':'RSA'},{'kty':'oct','k':'AQAB'}]}", "private or symmetric")]
    [InlineData("{'keys':[{'kty':'OKP'}]}", "an RSA or EC key")]
    [InlineData("{'kty':'RSA'}", "an RSA or EC key")]
    [InlineData("-----BEGIN PUBLIC KEY-----", "an RSA or EC key")]
    public void An_inline_key_set_has_usable_keys_and_no_secret(string keys, string error) => AssertError(
        error, Entry("jwt-provider a 'JSONWebKeySet':{'Local':{'JWKS':'" + Convert.ToBase64String(Json(keys)) + "'}}").Validate());

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public void An_inline_key_set_is_stored_without_its_byte_order_mark(string encoding)
    {
        const string Keys = "{\"keys\":[{\"kty\":\"RSA\"}]}";
        string marked = Convert.ToBase64String(System.Text.Encoding.GetEncoding(encoding).GetBytes("\uFEFF" + Keys));

        ConfigEntry entry = Entry("jwt-provider a 'Issuer':'us','JSONWebKeySet':{'Local':{'JWKS':'" + marked + "'}}");

        JwtProviderSpec stored = JwtProvider.Of(entry)!.Spec;
        Assert.Equal(("us", Convert.ToBase64String(Json(Keys))), (stored.Issuer, stored.JsonWebKeySet!.Local!.Jwks));
    }

    [Theory]
    [InlineData("'URI':'http://a','UseSNI':true,'CacheDuration':'1h','RetryPolicy':{'NumRetries':3},'JWKSCluster':{}", "")]
    [InlineData("'URI':'file:///etc/keys'", "HTTP or HTTPS")]
    [InlineData("'URI':'https://user:secret@a'", "without a user name")]
    [InlineData("'URI':'https://a','CacheDuration':300", "nanoseconds")]
    [InlineData("'URI':'https://a','RequestTimeoutMs':60001", "one minute")]
    [InlineData("'URI':'https://a','RetryPolicy':{'RetryPolicyBackOff':{'BaseInterval':'2s','MaxInterval':'1s'}}", "MaxInterval")]
    [InlineData("'URI':'https://a','JWKSCluster':{'DiscoveryType':'EDS'}", "discovery type")]
    [InlineData("'URI':'https://a','JWKSCluster':{'TLSCertificates':{'TrustedCA':{'Filename':'/a'}}}", "")]
    [InlineData("'URI':'http://a','JWKSCluster':{'TLSCertificates':{'TrustedCA':{'Filename':'/a'}}}", "needs an HTTPS URI")]
    [InlineData("'URI':'https://a','JWKSCluster':{'TLSCertificates':{'TrustedCA':{'InlineString':'a'}}}", "certificates in PEM")]
    [InlineData("'URI':'https://a','JWKSCluster':{'TLSCertificates':{'TrustedCA':{'EnvironmentVariable':'A'}}}", "not supported")]
    [InlineData("'URI':'https://a','JWKSCluster':{'TLSCertificates':{'CaCertificateProviderInstance':{'InstanceName':'a'}}}", "Envoy")]
    public void A_remote_key_set_is_validated(string members, string error) =>
        AssertError(error, Entry("jwt-provider a 'JSONWebKeySet':{'Remote':{" + members + "}}").Validate());

    [Theory]
    [InlineData(Remote + ",'Locations':null,'Forwarding':null,'Hash':7", true)]
    [InlineData(Remote + ",'RequiresExpiry':true", false)]
    [InlineData("'JSONWebKeySet':3", false)]
    public void An_imported_provider_keeps_its_stored_form_and_is_used_only_if_all_of_it_is_understood(string members, bool isUsed)
    {
        ConfigEntry entry = MeshJson.ParseEntry(Json("{'Kind':'jwt-provider','Name':'sso'," + members + "}"), strict: false);

        Assert.Equal(isUsed, JwtProvider.Of(entry) is not null);
        Assert.Equal(FormatVersion.ServiceMesh, entry.RequiredVersion());
        Assert.Equal(FormatVersion.Release22, ConfigEntryKinds.WrittenSince(entry));
    }

    [Theory]
    [InlineData("'Name':'sso'", "")]
    [InlineData("", "name is required")]
    [InlineData("'Name':'sso','VerifyClaim':{}", "invalid config key")]
    [InlineData("'Name':'sso','VerifyClaims':{'Path':'role'}", "a Path and a Value")]
    public void A_requirement_is_validated_wherever_it_is(string given, string error)
    {
        AssertError(error, Entry(ForAll.Replace("'Name':'sso'", given, StringComparison.Ordinal)).Validate());
        AssertError(error, Entry(ForPath.Replace("'Name':'sso'", given, StringComparison.Ordinal)).Validate());
    }

    [Fact]
    public void A_deny_cannot_depend_on_a_token() =>
        AssertError("evade", Entry(ForPath.Replace("allow", "deny", StringComparison.Ordinal)).Validate());

    [Fact]
    public void A_requirement_is_stored_in_the_spelling_of_Consul() => Assert.Contains(
        "'JWT':{'Providers':[{'Name':'sso','VerifyClaims':[{'Path':['a'],'Value':'b'}]}]}",
        Text(Entry(ForAll.Replace("'Name':'sso'", "'verify_claims':{'path':'a','value':'b'},'name':'sso'", StringComparison.Ordinal))),
        StringComparison.Ordinal);

    [Theory]
    [InlineData(ForAll, "", AllHttp, Provider)]
    [InlineData(ForAll, "does not exist. Provider Name: sso", AllHttp)]
    [InlineData(ForPath, "does not exist. Provider Name: sso", AllHttp)]
    [InlineData(ForAll, "incompatible with a JWT", Provider)]
    [InlineData("service-defaults db 'Protocol':'tcp'", "incompatible with a JWT", AllHttp, Provider, ForAll)]
    public void An_intention_needs_its_provider_and_HTTP(string entry, string error, params string[] stored) =>
        AssertError(error, ConfigEntryGraph.CheckWrite(Entries(stored), Entry(entry)));

    [Theory]
    [InlineData(ForAll, "referenced by an intention")]
    [InlineData(ForPath, "referenced by an intention")]
    [InlineData("service-intentions db 'Sources':{'Name':'sso','Action':'allow'}", "")]
    public void A_provider_in_use_cannot_be_deleted(string user, string error) =>
        AssertError(error, ConfigEntryGraph.CheckDelete(Entries(Provider, user), "jwt-provider", "sso"));

    [Theory]
    [InlineData(AllHttp, true)]
    [InlineData("jwt-provider sso 'Issuer':'a'", true)]
    [InlineData(Provider, false)]
    public void The_status_of_a_route_names_a_missing_or_invalid_provider(string stored, bool isNamed)
    {
        ConfigEntry route = Entry("http-route r 'Rules':{'Filters':{" + Sso + "},'Services':{'Name':'api'}}");

        Assert.Equal(isNamed, Text(route.WithStatus(Entries(stored))).Contains("JWTProviderNotFound", StringComparison.Ordinal));
    }

    [Fact]
    public void An_imported_provider_without_effect_can_be_deleted() =>
        Assert.Null(ConfigEntryGraph.CheckDelete(Entries("jwt-provider sso 'Issuer':'a'", ForAll), "jwt-provider", "sso"));

    [Fact]
    public void A_source_can_be_removed_from_an_imported_entry_that_lacks_its_provider_and_HTTP()
    {
        ConfigEntrySet stored = Entries(
            "service-intentions db " + Sso + ",'Sources':[{'Name':'web','Action':'allow'},{'Name':'api','Action':'allow'}]");

        Assert.Null(ConfigEntryGraph.CheckWrite(stored, Entry(ForAll)));
        AssertError("does not exist", ConfigEntryGraph.CheckWrite(stored, Entry(ForAll.Replace("sso", "new", StringComparison.Ordinal))));
    }

    /// <summary>The default is allow. The result is the verdict without tokens, or the providers whose tokens would allow.</summary>
    [Theory]
    [InlineData("", "GET /open", "allow")]
    [InlineData("", "GET /admin/a", "admin")]
    [InlineData("", "GET //admin/a", "deny")]
    [InlineData("", "GET /shut", "deny")]
    [InlineData("", "POST /open", "writer")]
    [InlineData("", "post /open", "deny")]
    [InlineData(Sso + ",", "GET /open", "sso")]
    [InlineData(Sso + ",", "GET /admin/a", "sso admin")]
    [InlineData(Sso + ",", "GET //admin/a", "deny")]
    [InlineData(Sso + ",", "GET //shut", "deny")]
    public void No_spelling_of_a_request_avoids_the_need_for_a_token(string entryMembers, string request, string expected)
    {
        const string Permissions = "{'Action':'allow','HTTP':{'PathPrefix':'/admin'},'JWT':{'Providers':{'Name':'admin'}}},"
            + "{'Action':'allow','HTTP':{'Methods':'POST'},'JWT':{'Providers':{'Name':'writer'}}},"
            + "{'Action':'deny','HTTP':{'PathExact':'/shut'}}";
        SourceRules rules = Compile(entryMembers + "'Sources':{'Name':'web','Permissions':[" + Permissions + "]}");

        IntentionDecision decision = rules.Decide(Request(request));

        string verdict = decision.Allowed ? "allow" : "deny";
        Assert.Equal(expected, string.Join(' ', decision.AllowedWith.Select(filter => filter.Providers[0].Name).DefaultIfEmpty(verdict)));
        Assert.False(decision.Allowed && decision.AllowedWith.Count > 0);
    }

    [Fact]
    public void A_requirement_of_the_entry_denies_connections_and_does_not_lift_a_deny()
    {
        SourceRules allowed = Compile(Sso + ",'Sources':{'Name':'web','Action':'allow'}");
        SourceRules denied = Compile(Sso + ",'Sources':{'Name':'web','Action':'deny'}");

        Assert.Equal((false, true, false), (allowed.Connection.Allowed, allowed.HasPermissions, allowed.PermissionsDenyEverything));
        Assert.Equal("sso", Assert.Single(allowed.JwtProviders));
        Assert.False(denied.HasPermissions);
        Assert.Empty(denied.Decide(Request("GET /")).AllowedWith);
    }

    [Fact]
    public void An_imported_requirement_with_an_unknown_field_names_no_provider()
    {
        SourceRules rules = Compile("'JWT':{'Providers':{'Name':'sso','Scope':'a'}},'Sources':{'Name':'web','Action':'allow'}");

        Assert.False(rules.Decide(Request("GET /")).Allowed);
        Assert.Empty(rules.JwtProviders);
    }

    private static SourceRules Compile(string members) =>
        new IntentionSet("db", ((ServiceIntentionsEntry)Entry("service-intentions db " + members)).ToIntentions(), defaultAllow: true)
            .For("web");
}
