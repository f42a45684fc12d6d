using K8sConsul.Mesh;
using K8sConsul.Proxy.Tests.ApiGateway;
using Microsoft.AspNetCore.Http;
using static K8sConsul.Proxy.Tests.ApiGateway.Models;

namespace K8sConsul.Proxy.Tests.Guards;

/// <summary>The guards of a gateway cover a request as its service will read it.</summary>
public sealed class RewriteTests : GatewayTest
{
    private const string Closed = "'AllowedAddresses':['192.0.2.1']";

    [Theory]
    [InlineData("/admin", "/", "/api/admin/users", "403")]
    [InlineData("/admin", "/", "/api/ADMIN", "403")]
    [InlineData("/admin", "/", "/api//admin", "403")]
    [InlineData("/admin", "/", "/api/hello", "200")]
    [InlineData("/static/private", "/static", "/api/private", "403")]
    [InlineData("/static", "/static", "/api/a", "200")]
    [InlineData("/", "/static", "/api/a", "200")]
    public async Task Only_guards_strictly_below_the_target_apply(string guarded, string target, string path, string status)
    {
        await AddBackendAsync("a");
        await AddBackendAsync("b");

        Serve(Rewriting("/api", target), Guard(guarded));
        Assert.StartsWith(status, await GetAsync(path));

        Serve(Rewriting("/api", target), Guard(guarded, backend: "b"));
        Assert.StartsWith("200", await GetAsync(path));

        Serve(Rewriting("/api", target) with { ExactGuards = true }, Guard(guarded));
        Assert.StartsWith("200", await GetAsync(path));

        ExactGuards = true;
        Serve(Rewriting("/api", target), Guard(guarded));
        Assert.StartsWith("200", await GetAsync(path));
    }

    [Fact]
    public async Task Only_an_open_rule_of_the_same_service_is_an_exception_behind_a_rewrite()
    {
        await AddBackendAsync("a");
        await AddBackendAsync("b");
        GatewayRule[] narrower = [Open("/admin/login"), Open("/admin/reports", backend: "b"), Rewriting("/admin/help", "/static")];
        Serve([.. narrower, Guard("/admin"), Rewriting("/api", "/")]);

        Assert.Equal("200 a GET /admin/login", await GetAsync("/api/admin/login"));
        Assert.StartsWith("403", await GetAsync("/api/admin/reports"));
        Assert.StartsWith("403", await GetAsync("/api/admin/help"));
    }

    [Theory]
    [InlineData("/Admin/login", "", "200")]
    [InlineData("/Admin/reports", "", "403")]
    [InlineData("/Admin/help", "", "403")]
    [InlineData("//admin/help", "", "403")]
    [InlineData("/admin;x/help", "", "403")]
    [InlineData("/admin%2Fhelp", "", "403")]
    [InlineData("//admin/login", "", "200")]
    [InlineData("/Admin/uploads", "", "403")]
    [InlineData("/x/admin/help", "SCRIPT_NAME: /x\r\n", "403")]
    [InlineData("/admin/reports", "", "200")]
    [InlineData("/admin/help", "", "200")]
    public async Task Only_a_rule_that_forwards_the_same_path_is_an_exception_for_a_spelling(string path, string headers, string status)
    {
        await AddBackendAsync("a");
        await AddBackendAsync("b");
        GatewayRule limited = Open("/admin/uploads", backend: "b") with { Limits = new() { MaxRequestBytes = 9 } };
        GatewayRule[] narrower = [Open("/admin/login"), Open("/admin/reports", backend: "b"), Rewriting("/admin/help", "/static"), limited];
        Serve([.. narrower, Guard("/admin"), Open("/")]);

        Assert.StartsWith(status, await GetAsync(path, headers: headers));
    }

    [Theory]
    [InlineData("a", "200")]
    [InlineData("b", "403")]
    public async Task A_rule_of_another_service_is_no_exception_for_a_method_that_a_header_names(string serviceOfException, string status)
    {
        await AddBackendAsync("a");
        await AddBackendAsync("b");
        GatewayRule Deleting(string prefix, string backend) => Rule(backend, $"'Match':{{'PathPrefix':'{prefix}','Methods':['DELETE']}}");
        GatewayRule guard = Deleting("/items", "a") with { AllowedAddresses = ["192.0.2.1"] };
        Serve(Deleting("/items/cache", serviceOfException), guard, Open("/items"));

        Assert.StartsWith(status, await CallAsync(Port, "POST /items/cache", "X-HTTP-Method-Override: DELETE\r\nContent-Length: 0\r\n"));
        Assert.StartsWith("200", await GetAsync("/items/cache"));
    }

    [Theory]
    [InlineData("'Hostname':'docs.test'", "/Admin/help", "")]
    [InlineData("'Hostname':'docs.test'", "/api/admin/help", "")]
    [InlineData("'RequestHeaders':{'Set':{'Host':'docs.test'}}", "/Admin/help", "")]
    [InlineData("'RequestHeaders':{'Set':{'SCRIPT_NAME':'/admin'}}", "/x/admin/help", "SCRIPT_NAME: /x\r\n")]
    [InlineData("'RequestHeaders':{'Set':{'SCRIPT_NAME':'/admin'}}", "/api/admin/help", "")]
    [InlineData("'RequestHeaders':{'Add':{'X-HTTP-Method-Override':'GET'}}", "/Admin/help", "")]
    public async Task A_rule_whose_filter_leads_to_another_page_hides_no_guard(string filter, string path, string headers)
    {
        await AddBackendAsync("a");
        GatewayRule open = Filtering("/admin/help", filter);

        foreach (GatewayRule narrower in new[] { open, open with { AllowedAddresses = ["127.0.0.0/8"] } })
        {
            Serve(narrower, Guard("/admin"), Rewriting("/api", "/"), Open("/"));
            Assert.StartsWith("403", await GetAsync(path, headers: headers));
            Assert.StartsWith("200", await GetAsync("/admin/help"));
        }
    }

    [Theory]
    [InlineData("'Hostname':'inner.test'")]
    [InlineData("'RequestHeaders':{'Set':{'SCRIPT_NAME':'/app'}}")]
    public async Task A_filter_that_all_rules_share_leaves_an_exception_open(string filter)
    {
        await AddBackendAsync("a");
        GatewayRule guard = Filtering("/app/admin", filter) with { AllowedAddresses = ["192.0.2.1"] };
        Serve(Filtering("/app/admin/help", filter), guard, Filtering("/app", filter));

        Assert.StartsWith("200", await GetAsync("/app/Admin/help"));
        Assert.StartsWith("403", await GetAsync("/app/Admin/users"));
    }

    [Theory]
    [InlineData("/admin")]
    [InlineData("/admin/v2")]
    public async Task A_rule_of_another_service_hides_no_guard_that_rewrites(string target)
    {
        await AddBackendAsync("a");
        await AddBackendAsync("b");
        Serve(Open("/admin/help", backend: "b"), Rewriting("/admin", target) with { AllowedAddresses = ["192.0.2.1"] }, Open("/"));

        Assert.StartsWith("403", await GetAsync("/Admin/help"));
        Assert.Equal("200 b GET /admin/help", await GetAsync("/admin/help"));
    }

    [Fact]
    public async Task A_mount_cannot_lead_out_of_an_open_rule()
    {
        await AddBackendAsync("a");

        Serve(Rewriting("/docs", "/static"), Guard("/"));
        Assert.StartsWith("403", await GetAsync("/docs/admin", headers: "SCRIPT_NAME: /static\r\n"));
        Assert.StartsWith("400", await GetAsync("/docs/admin", headers: "SCRIPT_NAME: /a\r\nSCRIPT_NAME: /static\r\n"));

        Serve(Open("/docs"), Rewriting("/secure", "/data") with { AllowedAddresses = ["192.0.2.1"] });
        Assert.StartsWith("403", await GetAsync("/docs/data", headers: "SCRIPT_NAME: /docs\r\n"));
        Assert.StartsWith("200", await GetAsync("/docs/page", headers: "SCRIPT_NAME: /docs\r\n"));
    }

    [Fact]
    public async Task A_guard_that_rewrites_protects_the_paths_that_it_leads_to()
    {
        await AddBackendAsync("a");
        GatewayRule Closing(string prefix, string target) => Rewriting(prefix, target) with { AllowedAddresses = ["192.0.2.1"] };

        Serve(Closing("/api/admin", "/admin"), Rewriting("/api", "/"), Rewriting("/v2", "/"));
        Assert.StartsWith("403", await GetAsync("/v2/Admin/users"));
        Assert.StartsWith("403", await GetAsync("/api/x/admin", headers: "SCRIPT_NAME: /x\r\n"));
        Assert.Equal("200 a GET /api/admin", await GetAsync("/v2/api/admin"));

        Serve(Closing("/partner", "/"), Rewriting("/api", "/"));
        Assert.Equal("200 a GET /partner/a", await GetAsync("/api/partner/a"));

        GatewayRule limited = Rewriting("/admin/report", "/reports") with { Limits = new() { MaxRequestBytes = 9 } };
        Serve(limited, Guard("/admin"), Rewriting("/api", "/"));
        Assert.StartsWith("403", await GetAsync("/api/admin/report"));
    }

    [Theory]
    [InlineData("/api/admin", "/admin")]
    [InlineData("/Admin/help", "/Admin/help")]
    public async Task A_mirror_gets_no_copy_that_a_guard_of_its_service_covers(string path, string forwarded)
    {
        var copied = new TaskCompletionSource<string>();
        await AddBackendAsync("a");
        await AddBackendAsync("b", context =>
        {
            copied.TrySetResult(context.Request.Path);
            return Task.CompletedTask;
        });
        GatewayRule Mirrored(GatewayRule rule) => rule with { Mirrors = [new() { Backend = "b", Numerator = 1, Denominator = 1 }] };
        Serve(Open("/admin/help"), Guard("/admin", "b"), Mirrored(Rewriting("/api", "/")), Mirrored(Open("/")));

        Assert.Equal($"200 a GET {forwarded}", await GetAsync(path));
        Assert.Equal("200 a GET /hello", await GetAsync("/api/hello"));
        Assert.Equal("/hello", await copied.Task.InTimeAsync());
    }

    [Fact]
    public async Task A_mirror_gets_the_copies_of_its_rule_in_every_spelling()
    {
        var copied = new TaskCompletionSource<string>();
        await AddBackendAsync("a");
        await AddBackendAsync("b", context =>
        {
            copied.TrySetResult(context.Request.Path);
            return Task.CompletedTask;
        });
        Serve(Open("/public") with { Mirrors = [new() { Backend = "b", Numerator = 1, Denominator = 1 }] }, Guard("/", "b"));

        Assert.StartsWith("200", await GetAsync("/public/logo;v=1"));
        Assert.Equal("/public/logo;v=1", await copied.Task.InTimeAsync());
    }

    [Fact]
    public async Task A_filter_that_sets_the_mount_or_the_host_is_a_rewrite()
    {
        await AddBackendAsync("a");

        GatewayRule mounting = Rule("a", "'Match':{'PathPrefix':'/app'},'Filters':{'RequestHeaders':{'Set':{'SCRIPT_NAME':'/app'}}}");
        Serve(Guard("/admin"), mounting, Guard("/"));
        Assert.StartsWith("403", await GetAsync("/app/admin"));
        Assert.StartsWith("200", await GetAsync("/app/hello"));

        Serve(Listener("", Host("", Rule("a", "'Filters':{'Hostname':'inner.test'}"))), Listener("inner.test", Host("", Guard("/admin"))));
        Assert.StartsWith("403", await GetAsync("/admin"));
        Assert.StartsWith("200", await GetAsync("/hello"));
    }

    [Fact]
    public async Task The_rewrite_of_a_service_router_counts_too()
    {
        const string Router =
            "{'Kind':'service-router','Name':'db','Routes':{'Match':{'HTTP':{'PathPrefix':'/v2/'}},'Destination':{'PrefixRewrite':'/'}}}";
        Backends.Add(InMesh("db"));
        UseMesh(await AddServiceAsync(), Http, Router);
        Serve(Guard("/admin", backend: "db"), Rule("db"));

        Assert.StartsWith("403", await GetAsync("/v2/admin"));
        Assert.Equal("200 db GET /hello", await GetAsync("/v2/hello"));

        Serve(Guard("/v2/admin", backend: "db"), Rule("db"));
        Assert.StartsWith("403", await GetAsync("/v2/x/admin", headers: "SCRIPT_NAME: /x\r\n"));
    }

    [Theory]
    [InlineData("/?mode=%61dmin /?%6Dode=admin /?mode=user&mode=admin /?MODE=admin /?mode[]=admin /?%5Bmode%5D=admin", "403")]
    [InlineData("/?mode=user /?mode=Admin /?modes=admin /?a=mode%3Dadmin", "200")]
    public async Task A_guard_covers_the_readings_of_a_parameter(string targets, string status)
    {
        await AddBackendAsync("a");
        Serve(Rule("a", "'Match':{'QueryParam':[{'Name':'mode','Exact':'admin'}]}," + Closed), Rule("a"));

        foreach (string target in targets.Split(' '))
        {
            Assert.Equal((target, status), (target, (await GetAsync(target))[..3]));
        }
    }

    [Fact]
    public async Task A_removed_or_replaced_header_goes_in_each_spelling()
    {
        await AddBackendAsync("a", context =>
        {
            string names = string.Join(' ', context.Request.Headers.Keys.Where(name => name.StartsWith('y')).Order(StringComparer.Ordinal));
            context.Response.ContentLength = names.Length;
            return context.Response.WriteAsync(names, context.RequestAborted);
        });
        Serve(Rule("a", "'Filters':{'RequestHeaders':{'Remove':['y-user'],'Set':{'y-role':'guest'}}}"));

        Assert.Equal("200 y-role y_other", await GetAsync(headers: "y_USER: 1\r\ny.user: 1\r\ny_role: admin\r\ny_other: 1\r\n"));
    }

    private static GatewayRule Open(string prefix, string backend = "a") => Rule(backend, $"'Match':{{'PathPrefix':'{prefix}'}}");

    private static GatewayRule Guard(string prefix, string backend = "a") =>
        Open(prefix, backend) with { AllowedAddresses = ["192.0.2.1"] };

    private static GatewayRule Filtering(string prefix, string filter) =>
        Rule("a", $"'Match':{{'PathPrefix':'{prefix}'}},'Filters':{{{filter}}}");

    private static GatewayRule Rewriting(string prefix, string target) =>
        Open(prefix) with { Filters = new() { Path = new() { ReplacesPrefix = true, Value = target } } };
}
