using System.Text;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Admin;
using K8sConsul.Proxy.Tests.Jwt;
using static K8sConsul.Proxy.Tests.ApiGateway.Models;

namespace K8sConsul.Proxy.Tests.ApiGateway;

/// <summary>How an operator learns why a request was refused: from the access log, and from a dry run.</summary>
public sealed class ExplainTests : GatewayTest, IDisposable
{
    private const string Sso = "'JWT':{'Providers':[{'Name':'sso'}]}";
    private const string Origin = "http://shop.test:8080";

    private readonly TestIssuer _issuer = new();
    private int _forwarded;

    public ExplainTests() => JwtProviders.Add(
        JwtProvider.Of(Entries($"{{'Kind':'jwt-provider','Name':'sso','Audiences':['shop'],{_issuer.InlineKeys}}}")[0])!);

    private string Logged => Encoding.UTF8.GetString(Output.ToArray()).Replace('"', '\'');

    public void Dispose() => _issuer.Dispose();

    [Fact]
    public async Task The_access_log_names_the_rule_and_the_cause_but_no_token()
    {
        AccessLogs = new() { Enabled = true };
        await ServeSiteAsync();
        string token = _issuer.Sign("'aud':'billing'");

        Assert.StartsWith("401", await GetAsync($"/admin?access_token={token}"));
        Assert.StartsWith("403", await GetAsync("/office"));
        Assert.StartsWith("200", await GetAsync("/api/x"));

        await Eventually.TrueAsync(() => Logged.Count('\n') == 3, "all are logged");
        Assert.Matches("'listener':'for-','route_name':'a','rule':0,'attempts':0,'cause':'rule 0 of route a: [^']*audience", Logged);
        Assert.Contains("'cause':'the listener's Default for rule 4 of route a does not allow the address 127.0.0.1'", Logged);
        Assert.Contains("'rule':1,'attempts':1,'cause':null", Logged);
        Assert.All(token.Split('.'), part => Assert.DoesNotContain(part, Logged));
    }

    [Theory]
    [InlineData("/admin", "")]
    [InlineData("/admin", "shop")]
    [InlineData("/admin", "billing")]
    [InlineData("/api/Admin", "")]
    [InlineData("/api/x/../admin", "shop")]
    [InlineData("/api/..%2fadmin", "")]
    [InlineData("/old", "")]
    [InlineData("/office", "")]
    [InlineData("/nowhere", "")]
    [InlineData("/a b", "")]
    public async Task A_dry_run_has_the_status_of_the_real_request_and_no_effect(string target, string audience)
    {
        await ServeSiteAsync();
        string header = audience.Length > 0 ? _issuer.Bearer($"'aud':'{audience}'") : "";

        Explanation explanation = await ExplainAsync(Origin + target, headers: header.Split("\r\n")[..^1]);

        Assert.Equal(0, _forwarded);
        Assert.DoesNotMatch("requests_total|errors_total\\{", await MetricsAsync());
        Assert.StartsWith($"{(explanation.Status == 0 ? 200 : explanation.Status)}", await GetAsync(target, headers: header));
    }

    [Fact]
    public async Task A_dry_run_has_the_verdict_of_each_guard_and_takes_nothing_from_a_rate()
    {
        await ServeSiteAsync();

        Explanation explanation = await ExplainAsync(Origin + "/api/admin?secret=1", client: "192.0.2.1");

        Assert.Equal(("for-", "a", 1, 401), (explanation.Listener, explanation.Route, explanation.Rule, explanation.Status));
        Assert.Equal(
            ["limits of rule 1 of route a: 0", "jwt of rule 0 of route a: 401"],
            explanation.Guards.Select(it => $"{it.Kind} of {it.Owner}: {it.Status}"));
        Assert.Equal(["100 a /admin"], explanation.Destinations.Select(it => $"{it.Weight} {it.Targets[0]} {it.Path}"));
        Assert.Equal(0, (await ExplainAsync(Origin + "/office", client: "192.0.2.1")).Status);
        Assert.StartsWith("200", await GetAsync("/api/x"));
        Assert.Equal(["addresses (Default)"], Web.Plane.Status()!.Rules[^1].Guards);
    }

    [Theory]
    [InlineData("shop.test/a", "127.0.0.1", "A: b", "must begin with http")]
    [InlineData("https://shop.test", "127.0.0.1", "A: b", "no listener takes https on port 443; there is http on port 8080")]
    [InlineData(Origin, "shop.test", "A: b", "IP address")]
    [InlineData(Origin, "127.0.0.1", "A: b\r\nC: d", "line break")]
    public async Task A_request_that_cannot_be_explained_is_an_error(string url, string client, string header, string expected)
    {
        await ServeSiteAsync();

        Assert.Contains(expected, (await Assert.ThrowsAsync<FormatException>(() => ExplainAsync(url, client, header))).Message);
    }

    private async Task ServeSiteAsync()
    {
        const string Open = "'ExemptFrom':['addresses']";
        await AddBackendAsync("a", Handlers.Of(_ => Interlocked.Increment(ref _forwarded)));
        GatewayRule[] rules =
        [
            Rule("a", $"'Match':{{'PathPrefix':'/admin'}},{Sso},{Open}"),
            Rule("a", $"'Match':{{'PathPrefix':'/api'}},'Limits':{{'Rate':{{'RequestsPerMinute':1}}}},{Open}") with
            {
                Filters = new() { Path = new() { ReplacesPrefix = true, Value = "/" } },
            },
            Rule("a", $"'Match':{{'PathPrefix':'/old'}},'Redirect':{{'Scheme':'https'}},{Open}"),
            Rule("missing", $"'Match':{{'PathPrefix':'/broken'}},{Open}"),
            Rule("a", "'Match':{'PathPrefix':'/office'}"),
        ];
        GatewayHost host = Host("", [.. rules.Select((rule, index) => rule with { Index = index })]);
        Serve(Listener("", host) with { Default = new() { AllowedAddresses = ["192.0.2.0/24"] } });
    }
}
