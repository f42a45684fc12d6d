using System.IO.Compression;

namespace K8sConsul.EndToEnd.Tests.OtherSystems;

/// <summary>A fresh Windows 10 of Wine's, with the release's zip unpacked in <c>C:\consul</c>.</summary>
public sealed class WinePrefix : IAsyncLifetime
{
    private readonly Shell _shell = new(AgentProcess.Program);
    private bool _isStarted;

    private string Prefix => Path.Combine(_shell.Directory, "prefix");

    private string[] Variables => ["WINEPREFIX=" + Prefix, "WINEDEBUG=-all", "WINEDLLOVERRIDES=mshtml=", @"WINEPATH=C:\consul"];

    /// <summary>The path on this machine of <c>C:\consul</c>.</summary>
    public string Folder => Path.Combine(Prefix, "drive_c", "consul");

    /// <summary>What Wine's own processes and its services have printed. That includes errors for the event log.</summary>
    public string Log => File.ReadAllText(Path.Combine(_shell.Directory, "wine.log"));

    private static string Zip => Checkout.File($"artifacts/release/k8s-consul_{ReleaseTests.Version}_windows_amd64.zip");

    public async ValueTask InitializeAsync()
    {
        if (Testbed.Find("wine") is null || !File.Exists(Zip))
        {
            return;
        }

        // Wine's own processes stay, and must not inherit the output of a program that a test waits for.
        // The first program creates the prefix. wineboot would leave a second service manager running.
        _isStarted = true;
        Directory.CreateDirectory(Prefix);
        await RunAsync("(wineserver -p && wine winecfg -v win10) >wine.log 2>&1 </dev/null");
        await ZipFile.ExtractToDirectoryAsync(Zip, Folder);
    }

    public Workstation CreateWorkstation()
    {
        if (!_isStarted)
        {
            Testbed.Absent("needs Wine and the release's zip: tests/testbed/get wine, and .ci/release");
        }

        return new Workstation(["env", .. Variables, "wine"], Path.Combine(Folder, "consul.exe"), isWindows: true);
    }

    /// <summary>Wine's programs report errors only in its debug output, so that is on here.</summary>
    public Task<string> RunAsync(string script) =>
        ReleaseTests.RunAsync(_shell, $"export '{string.Join("' '", Variables)}' WINEDEBUG=fixme-all\n{script}");

    public async ValueTask DisposeAsync()
    {
        if (_isStarted)
        {
            await RunAsync("wineserver -k && wineserver -w");
        }

        _shell.Dispose();
    }
}
