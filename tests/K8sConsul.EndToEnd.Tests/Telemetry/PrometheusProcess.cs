using System.Diagnostics;
using System.Globalization;
using System.Text.Json;

namespace K8sConsul.EndToEnd.Tests.Telemetry;

/// <summary>The real Prometheus.</summary>
internal sealed class PrometheusProcess : IAsyncDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("k8sconsul-prometheus-").FullName;
    private readonly Process _process;
    private readonly HttpClient _http;
    private readonly Task<string> _log;

    /// <param name="targets">Addresses by the path of their metrics.</param>
    public PrometheusProcess(IEnumerable<IGrouping<string, string>> targets)
    {
        string program = Testbed.Program("prometheus");
        string address = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{Ports.Take()}");
        string configuration = Path.Combine(_directory, "prometheus.yml");

        // JSON is YAML.
        File.WriteAllText(configuration, JsonSerializer.Serialize(new
        {
            global = new { scrape_interval = "1s" },
            scrape_configs = targets.Select(path => new { job_name = path.Key, metrics_path = path.Key, static_configs = new[] { new { targets = path } } }),
        }));
        _process = Process.Start(new ProcessStartInfo(
            program,
            ["--config.file=" + configuration, "--storage.tsdb.path=" + Path.Combine(_directory, "data"), "--web.listen-address=" + address])
        {
            RedirectStandardError = true,
            UseShellExecute = false,
        })!;
        _log = _process.StandardError.ReadToEndAsync();
        _http = new HttpClient { BaseAddress = new Uri($"http://{address}"), Timeout = Eventually.Timeout };
    }

    /// <summary>The values of the series that an expression gives now.</summary>
    public async Task<string[]> QueryAsync(string expression)
    {
        const string Path = "/api/v1/query?query=";
        using HttpResponseMessage answer = await _http.GetAsync(Path + Uri.EscapeDataString(expression));
        string body = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, $"{expression}: {body}");
        using var json = JsonDocument.Parse(body);
        return [.. json.RootElement.GetProperty("data").GetProperty("result").EnumerateArray().Select(series => series.GetProperty("value")[1].GetString()!)];
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        await _log;
        _process.Dispose();
        _http.Dispose();
        Directory.Delete(_directory, recursive: true);
    }
}
