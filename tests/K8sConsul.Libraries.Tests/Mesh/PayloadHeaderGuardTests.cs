using static K8sConsul.Mesh.Tests.Samples;

namespace K8sConsul.Mesh.Tests;

/// <summary>The intentions that a proxy of 2.1 gets for a service whose provider forwards the payload of tokens.</summary>
public sealed class PayloadHeaderGuardTests
{
    private const string Sso = "'JWT':{'Providers':{'Name':'sso'}}";
    private const string Web = "{'Name':'web','Permissions':[{'Action':'allow','HTTP':{'PathPrefix':'/admin'}," + Sso + "},"
        + "{'Action':'allow','HTTP':{'PathPrefix':'/open'}}]}";

    private const string OnlyWeb = "service-intentions db 'Sources':[" + Web + "]";
    private const string AndOthers = "service-intentions db 'Sources':[" + Web + ",{'Name':'*','Action':'allow'}]";
    private const string DenyAll = "service-intentions * 'Sources':{'Name':'*','Action':'deny'}";

    [Theory]
    [InlineData(OnlyWeb)]
    [InlineData(OnlyWeb, DenyAll)]
    [InlineData(AndOthers)]
    [InlineData(AndOthers, DenyAll)]
    [InlineData(OnlyWeb, "service-intentions * 'Sources':[{'Name':'api','Action':'deny'},{'Name':'api','Peer':'p','Action':'allow'}]")]
    [InlineData("service-intentions db " + Sso + ",'Sources':{'Name':'web','Action':'allow'}")]
    [InlineData("service-intentions * " + Sso + ",'Sources':{'Name':'api','Action':'allow'}")]
    public void A_request_with_the_header_is_denied_and_no_other_decision_changes(params string[] intentions)
    {
        ConfigEntry[] given = [.. intentions.Select(Entry)];
        var cases =
            from allowsByDefault in (bool[])[false, true]
            let guarded = PayloadHeaderGuard.AddTo(given, "db", allowsByDefault, Entries(AllHttp, Provider("X-User-Id")))
            from caller in (string[])["web", "api", "other"]
            from peer in (string[])["", "p"]
            from path in (string[])["/admin", "/open", "/else"]
            select (
                Before: Compile(given, allowsByDefault).For(caller, peer),
                After: Compile(guarded, allowsByDefault).For(caller, peer),
                Line: $"GET {path}");

        Assert.All(cases, it =>
        {
            Assert.Equal(it.Before.Decide(Request(it.Line)).Allowed, it.After.Decide(Request(it.Line)).Allowed);
            Assert.False(it.After.Decide(Request(it.Line + " x-user-id=root")).Allowed);
            Assert.False(it.After.Decide(Request(it.Line + " X_User.Id=root")).Allowed);
        });
    }

    [Fact]
    public void A_service_without_such_a_header_or_without_HTTP_keeps_its_intentions()
    {
        ConfigEntry[] given = [Entry(OnlyWeb)];
        ConfigEntrySet withoutHeader = Entries(AllHttp, "jwt-provider sso 'JSONWebKeySet':{'Local':{'Filename':'/keys'}}");

        Assert.Same(given, PayloadHeaderGuard.AddTo(given, "db", allowsByDefault: true, withoutHeader));
        Assert.Same(given, PayloadHeaderGuard.AddTo(given, "db", allowsByDefault: true, Entries(Provider("X-User"))));
    }

    [Fact]
    public void A_header_with_too_many_spellings_denies_all_callers()
    {
        ConfigEntrySet entries = Entries(AllHttp, Provider(string.Join('-', Enumerable.Repeat("a", 50))));

        IntentionSet guarded = Compile(PayloadHeaderGuard.AddTo([Entry(OnlyWeb)], "db", allowsByDefault: true, entries), true);

        Assert.False(guarded.For("web").Decide(Request("GET /open")).Allowed);
        Assert.False(guarded.For("other").Decide(Request("GET /open")).Allowed);
    }

    private static string Provider(string header) =>
        "jwt-provider sso 'JSONWebKeySet':{'Local':{'Filename':'/keys'}},'Forwarding':{'HeaderName':'" + header + "'}";

    private static IntentionSet Compile(IEnumerable<ConfigEntry> entries, bool allowsByDefault) =>
        new("db", entries.OfType<ServiceIntentionsEntry>().SelectMany(entry => entry.ToIntentions()), allowsByDefault);
}
