using System.Diagnostics;

namespace K8sConsul.EndToEnd.Tests.Company;

/// <summary>A company's network: its certificates, and a forward proxy (Tinyproxy) that is the only way to its servers.</summary>
/// <remarks>
/// The servers listen on loopback, but their certificates have only names, and those are only in the proxy's own <c>/etc/hosts</c>.
/// </remarks>
internal sealed class CompanyNetwork : IAsyncDisposable
{
    public const string Domain = "company.test";

    private static readonly string[] _hosts = [.. CompanyVault.Hosts, CompanyIdentityProvider.Host];

    private readonly Shell _shell = new(AgentProcess.Program);
    private readonly Stack<BackgroundProcess> _processes = new();
    private readonly int _proxyPort = Ports.Take();

    private CompanyNetwork() => Pki = new CompanyPki(this);

    public CompanyPki Pki { get; }

    public string ProxyUrl => $"http://127.0.0.1:{_proxyPort}";

    /// <summary>The working directory of all commands and servers.</summary>
    public string Folder => _shell.Directory;

    public static async Task<CompanyNetwork> StartAsync()
    {
        var company = new CompanyNetwork();
        try
        {
            await company.StartProxyAsync();
            await company.Pki.CreateAsync();
            return company;
        }
        catch
        {
            await company.DisposeAsync();
            throw;
        }
    }

    public string PathOf(string file) => Path.Combine(Folder, file);

    public Task WriteAsync(string file, string text) => File.WriteAllTextAsync(PathOf(file), text + "\n");

    /// <summary>Starts a server, which runs until the network is disposed.</summary>
    public BackgroundProcess Start(string program, params string[] arguments)
    {
        _processes.Push(new BackgroundProcess(new ProcessStartInfo(Testbed.Program(program), arguments) { WorkingDirectory = Folder }));
        return _processes.Peek();
    }

    /// <summary>Runs a script in an administrator's terminal, which is set up for the proxy. Each of its commands must succeed.</summary>
    /// <returns>The output.</returns>
    public async Task<string> RunAsync(string script, params (string Name, string Value)[] variables)
    {
        ShellResult result = await TryRunAsync(script, variables);
        Assert.True(result.ExitCode == 0, $"{script}\n{result.Output}{result.Error}");
        return result.Output.Trim();
    }

    public Task<ShellResult> TryRunAsync(string script, params (string Name, string Value)[] variables) =>
        _shell.RunAsync("set -e\n" + script, [.. ProxyVariables(), .. variables]);

    /// <summary>The environment that sends HTTPS through the proxy. It overrides both spellings of the machine's own settings.</summary>
    public (string Name, string Value)[] ProxyVariables() =>
        [("HTTPS_PROXY", ProxyUrl), ("https_proxy", ProxyUrl), ("NO_PROXY", "127.0.0.1"), ("no_proxy", "127.0.0.1")];

    /// <summary>An <see cref="AgentProcess.Launcher"/> that sets <see cref="ProxyVariables"/>.</summary>
    public string[] ProxyLauncher() => ["env", .. ProxyVariables().Select(static variable => $"{variable.Name}={variable.Value}")];

    public async ValueTask DisposeAsync()
    {
        foreach (BackgroundProcess process in _processes)
        {
            await process.DisposeAsync();
        }

        _shell.Dispose();
    }

    private async Task StartProxyAsync()
    {
        await WriteAsync("hosts", "127.0.0.1 " + string.Join(' ', _hosts));
        await WriteAsync("allowed-hosts", string.Join('\n', _hosts));
        await WriteAsync("tinyproxy.conf", $"""
            Listen 127.0.0.1
            Port {_proxyPort}
            LogLevel Info
            Filter "allowed-hosts"
            FilterType fnmatch
            FilterDefaultDeny Yes
            """);
        const string WithOwnHosts = """mount --bind hosts /etc/hosts && exec "$0" -d -c tinyproxy.conf""";
        BackgroundProcess proxy = Start("unshare", "--map-root-user", "--mount", "sh", "-c", WithOwnHosts, Testbed.Program("tinyproxy"));
        await proxy.WaitUntilAsync("the proxy listens", () => Task.FromResult(proxy.Log.Contains("Accepting connections")));
    }
}
