using System.Diagnostics;

namespace K8sConsul.Testing;

/// <summary>HashiCorp's program in the test bed.</summary>
public static class RealConsulProgram
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(30);

    /// <summary>Skips the test where the program is absent; with CI=true that is a failure instead.</summary>
    public static string Locate()
    {
        Assert.True(
            TestContext.Current.Test is not { } test || test.Traits.GetValueOrDefault(nameof(Tier), []).Contains(nameof(Tier.Full)),
            "Only .ci/full installs HashiCorp's Consul: this test needs a [FullTier] attribute.");
        return Testbed.Program("consul-real");
    }

    /// <summary>For what goes on without it: null where it is absent.</summary>
    public static string? Find() => Testbed.Find("consul-real");

    /// <summary>Runs a command of it to its end.</summary>
    public static (int ExitCode, string Output, string Error) Run(string folder, params string[] arguments)
    {
        var start = new ProcessStartInfo(Locate(), arguments)
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = folder,
        };
        using Process process = Process.Start(start) ?? throw new InvalidOperationException("consul-real did not start");
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        Task<string> error = process.StandardError.ReadToEndAsync();
        if (!process.WaitForExit(_timeout))
        {
            process.Kill();
            Assert.Fail($"consul-real {string.Join(' ', arguments)} did not end within {_timeout}");
        }

        return (process.ExitCode, output.GetAwaiter().GetResult(), error.GetAwaiter().GetResult());
    }
}
