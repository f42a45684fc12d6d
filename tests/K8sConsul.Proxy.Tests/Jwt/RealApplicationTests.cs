using System.Text;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Tests.ApiGateway;
using K8sConsul.Proxy.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace K8sConsul.Proxy.Tests.Jwt;

/// <summary>Sends random spellings of guarded paths to Express and ASP.NET Core, through an API gateway and through two sidecars.</summary>
[FullTier(Part.Mesh)]
public sealed class RealApplicationTests : GatewayTest
{
    private const int Requests = 400;

    /// <summary>The status of the handlers that need a guard.</summary>
    private const string Guarded = "202";
    private const string Sso = "'JWT':{'Providers':[{'Name':'sso'}]}";

    private static readonly string[] _paths = ["/admin", "/admin/users", "/report", "/files/", "/api/v1/userList", "/café"];

    private static readonly string[] _guards =
    [
        "'PathExact':'/report','Methods':['GET']", "'PathExact':'/files/'", "'PathRegex':'/api/[^/]+/userList'", "'PathPrefix':'/admin'",
        "'PathPrefix':'/café'",
    ];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_spelling_reaches_a_guarded_handler_of_Express_without_a_token(bool atGateway)
    {
        int port = Ports.Take();
        await using var express = new BackgroundProcess(Testbed.Program("express-shop"), [$"{port}"]);
        await express.WaitUntilAsync("Express listens", () => Task.FromResult(express.Log.Contains("listening")));

        await SendSpellingsAsync(port, atGateway, FreshSeed.Take(fallback: 1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_spelling_reaches_a_guarded_handler_of_AspNetCore_without_a_token(bool atGateway)
    {
        int port = Ports.Take();
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(options => options.Listen(System.Net.IPAddress.Loopback, port));
        builder.Services.AddRoutingCore();
        await using WebApplication app = builder.Build();
        foreach (string path in _paths)
        {
            app.MapMethods(path.Replace("v1", "{version}"), ["GET", "HEAD"], RespondWith(StatusCodes.Status202Accepted));
        }

        app.MapGet("/about", RespondWith(StatusCodes.Status200OK));
        await app.StartAsync();

        await SendSpellingsAsync(port, atGateway, FreshSeed.Take(fallback: 1));
    }

    private static RequestDelegate RespondWith(int status) => context =>
    {
        context.Response.StatusCode = status;
        return Task.CompletedTask;
    };

    private static async Task<string> StatusAsync(int port, string request, string headers = "") =>
        (await CallAsync(port, request, headers + "Connection: close\r\n"))[..3];

    /// <summary>Changes the case of letters, the final slash and the method.</summary>
    private static string Respell(Random random)
    {
        var path = new StringBuilder();
        double share = random.Next(3) / 4.0;
        foreach (char next in _paths[random.Next(_paths.Length)].TrimEnd('/'))
        {
            char other = char.IsUpper(next) ? char.ToLowerInvariant(next) : char.ToUpperInvariant(next);
            path.Append(random.NextDouble() < share ? other : next);
        }

        string escaped = RequestTarget.Escape(Encoding.UTF8.GetBytes(path.ToString()));
        return (random.Next(3) == 0 ? "HEAD " : "GET ") + escaped + (random.Next(2) == 0 ? "/" : string.Empty);
    }

    /// <summary>Adds what a proxy normalizes, or may refuse even with a token.</summary>
    private static string Disguise(string request, Random random)
    {
        int slash = request.IndexOf('/');
        return random.Next(7) switch
        {
            0 => request.Insert(slash, "/"),
            1 => request.Insert(slash, "/about/.."),
            2 => request.Insert(slash, "/about/%2e%2E"),
            3 => $"{request[..(slash + 1)]}%{(int)request[slash + 1]:x2}{request[(slash + 2)..]}",
            4 => request[..slash].ToLowerInvariant() + request[slash..],
            5 => request + "/",
            _ => request + ";a",
        };
    }

    private async Task SendSpellingsAsync(int applicationPort, bool atGateway, FreshSeed seed)
    {
        using var issuer = new TestIssuer();
        string bearer = issuer.Bearer();
        string provider = "{'Kind':'jwt-provider','Name':'sso'," + issuer.InlineKeys + "}";
        Action<bool> guard = atGateway ? GuardAtGateway(applicationPort, provider) : GuardAtSidecar(applicationPort, provider);
        int port = atGateway ? Port : Web.UpstreamPort;
        var random = new Random(seed.Value);
        HashSet<string> served = [];
        guard(false);

        Assert.Equal("200", await StatusAsync(port, "GET /About/"));
        for (int i = 0; i < Requests; i++)
        {
            string request = Respell(random);
            string disguised = Disguise(request, random);
            string direct = await StatusAsync(applicationPort, request);
            Assert.True(await StatusAsync(port, request) != Guarded, $"{request} needs no token. {seed.Replay}");
            Assert.True(await StatusAsync(port, disguised) != Guarded, $"{disguised} needs no token. {seed.Replay}");
            Assert.True(await StatusAsync(port, request, bearer) == direct, $"{request} with a token is not served. {seed.Replay}");
            if (direct == Guarded)
            {
                served.Add(request);
            }
        }

        // The application does take these spellings for its paths, so it is the guards that have stopped them.
        Assert.True(served.Count > Requests / 8, $"The application has served only {served.Count} spellings. {seed.Replay}");
        guard(true);
        Assert.Equal(Guarded, await StatusAsync(port, "GET /Admin/users"));
    }

    /// <returns>Applies the guards, as exact ones or not.</returns>
    private Action<bool> GuardAtGateway(int applicationPort, string provider)
    {
        Backends.Add(Models.Fixed("shop", applicationPort));
        JwtProviders.Add(JwtProvider.Of(Entries(provider)[0])!);
        return isExact =>
        {
            ExactGuards = isExact;
            Serve([.. _guards.Select(match => Models.Rule("shop", "'Match':{" + match + "}," + Sso)), Models.Rule("shop")]);
        };
    }

    /// <inheritdoc cref="GuardAtGateway"/>
    private Action<bool> GuardAtSidecar(int applicationPort, string provider)
    {
        Sidecar db = AddSidecar("db", applicationPort);
        string permissions = string.Concat(_guards.Select(match => "{'Action':'allow','HTTP':{" + match + "}," + Sso + "},"))
            + "{'Action':'allow','HTTP':{'PathPrefix':'/'}}";
        string intentions = "{'Kind':'service-intentions','Name':'db','Sources':[{'Name':'web','Permissions':[" + permissions + "]}]}";
        return isExact =>
        {
            db.Config["exact_guards"] = isExact;
            Apply(Http, provider, intentions);
        };
    }
}
