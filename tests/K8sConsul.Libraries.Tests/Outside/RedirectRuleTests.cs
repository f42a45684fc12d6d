namespace K8sConsul.Outside.Tests;

public sealed class RedirectRuleTests
{
    private static readonly Uri _from = new("https://a.test/x");

    [Theory]
    [InlineData("plain", 302, "https://b.test/y", 9, null)]
    [InlineData("plain", 302, "https://b.test/y", 10, "more than 10")]
    [InlineData("plain", 307, "http://a.test/x", 0, "HTTPS to HTTP")]
    [InlineData("plain", 307, "unix:///socket", 0, "not an HTTP")]
    [InlineData("plain", 307, "file:///file", 0, "not an HTTP")]
    [InlineData("bearer", 301, "https://A.test:443/y", 0, null)]
    [InlineData("bearer", 307, "https://a.test:444/x", 0, "another origin")]
    [InlineData("bearer", 307, "https://sub.a.test/x", 0, "another origin")]
    [InlineData("bearer", 307, "https://a.test@b.test/x", 0, "another origin")]
    [InlineData("form", 308, "https://a.test/y", 0, null)]
    [InlineData("form", 302, "https://a.test/y", 0, "into a GET")]
    [InlineData("form", 307, "https://b.test/x", 0, "another origin")]
    [InlineData("vault", 307, "https://b.test/x", 0, null)]
    [InlineData("vault", 307, "https://b.test/x", 1, "only one redirect")]
    [InlineData("vault", 302, "https://b.test/x", 0, "only one redirect")]
    [InlineData("vault", 307, "http://b.test/x", 0, "HTTPS to HTTP")]
    [InlineData("vault", 307, "https://c.test/x", 0, "not listed")]
    public void A_redirect_is_followed_only_where_the_request_may_go(string kind, int status, string to, int followed, string? reason)
    {
        OutsideRequest request = kind switch
        {
            "plain" => new(HttpMethod.Get, _from),
            "bearer" => new(HttpMethod.Get, _from) { Headers = [("Authorization", "Bearer t")] },
            "form" => new(HttpMethod.Post, _from) { Body = OutsideBody.Form([new("client_secret", "s")]) },
            _ => new(HttpMethod.Get, _from) { CheckActiveServer = static url => url.Host == "b.test" ? null : "not listed" },
        };

        string? refusal = RedirectRule.FindRefusal(request, status, _from, new Uri(to), followed);

        Assert.Equal(reason is null, refusal is null);
        Assert.Contains(reason ?? string.Empty, refusal ?? string.Empty, StringComparison.Ordinal);
    }
}
