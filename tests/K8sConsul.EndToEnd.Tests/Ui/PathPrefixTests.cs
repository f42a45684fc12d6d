using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

/// <summary>The page behind nginx, below a path of another site.</summary>
public sealed class PathPrefixTests(Browser browser, DemoAgent agent) : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("k8sconsul-ui-prefix-");
    private readonly int _port = Ports.Take();
    private BackgroundProcess? _nginx;

    public async ValueTask DisposeAsync()
    {
        if (_nginx is not null)
        {
            await _nginx.DisposeAsync();
        }

        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task The_page_works_below_a_prefix_that_the_agent_does_not_know()
    {
        await using Tab tab = await OpenAsync($"location /tools/consul/ {{ proxy_pass {agent.Address}; }}");
        await tab.Page.GotoAsync("/tools/consul/ui/");
        await tab.Link("payments").ClickAsync();
        await tab.Link("payments-1").ClickAsync();
        await tab.Page.ReloadAsync();
        await Tab.SeesAsync(tab.Page.GetByText("connection refused"));
        Assert.Contains("/tools/consul/ui/dc1/services/payments/instances/", tab.Page.Url, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("return 404;")]
    [InlineData("default_type text/html; return 200 'Another site';")]
    public async Task The_page_says_so_if_the_API_is_not_forwarded(string elsewhere)
    {
        await using Tab tab = await OpenAsync($"location /consul/ui/ {{ proxy_pass {agent.Address}ui/; }} location / {{ {elsewhere} }}");
        await tab.Page.GotoAsync("/consul/ui/");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync($"not at http://127.0.0.1:{_port}/consul/v1/");
    }

    private async Task<Tab> OpenAsync(string locations)
    {
        string path = Path.Combine(_folder.FullName, "nginx.conf");
        string[] kinds = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
        await File.WriteAllTextAsync(path, $$"""
            daemon off; master_process off; error_log stderr; pid {{_folder.FullName}}/pid;
            events {}
            http {
              access_log off; {{string.Concat(kinds.Select(kind => $"{kind}_temp_path {_folder.FullName};"))}}
              server { listen 127.0.0.1:{{_port}}; {{locations}} }
            }
            """);
        _nginx = new BackgroundProcess(Testbed.Program("nginx"), ["-c", path]);

        // nginx writes this file after it has opened its port.
        await _nginx.WaitUntilAsync("nginx listens", () => Task.FromResult(File.Exists(Path.Combine(_folder.FullName, "pid"))));
        return await browser.OpenAsync(new Uri($"http://127.0.0.1:{_port}/"), DemoAgent.Manager);
    }
}
