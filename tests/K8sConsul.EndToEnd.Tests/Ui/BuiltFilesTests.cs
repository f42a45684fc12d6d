using System.Diagnostics;

namespace K8sConsul.Ui.Tests;

/// <summary>The built files of the page are committed, so that nobody needs Node.js to build the program. They must be what the source makes.</summary>
public sealed class BuiltFilesTests : IDisposable
{
    private readonly DirectoryInfo _copy = Directory.CreateTempSubdirectory("k8sconsul-ui-build-");

    public void Dispose() => _copy.Delete(recursive: true);

    [Fact]
    public async Task The_source_passes_ESLint_and_builds_the_committed_files()
    {
        string npm = Testbed.Program("npm");
        string source = Checkout.File("agent/K8sConsul.Agent/Ui");
        foreach (string file in Directory.EnumerateFiles(source, "*", SearchOption.AllDirectories))
        {
            string name = Path.GetRelativePath(source, file);
            if (!name.StartsWith("node_modules/", StringComparison.Ordinal) && !name.StartsWith("dist/", StringComparison.Ordinal))
            {
                string target = Path.Combine(_copy.FullName, name);
                Directory.CreateDirectory(Path.GetDirectoryName(target)!);
                File.Copy(file, target);
            }
        }

        await RunAsync(npm, "ci");
        await RunAsync(npm, "run", "lint");
        await RunAsync(npm, "run", "build");
        string built = Path.Combine(_copy.FullName, "dist");
        string committed = Path.Combine(source, "dist");
        Assert.Equal(NamesIn(built), NamesIn(committed));
        Assert.All(NamesIn(built), name => Assert.True(
            File.ReadAllBytes(Path.Combine(built, name)).AsSpan().SequenceEqual(File.ReadAllBytes(Path.Combine(committed, name))),
            $"{name} is not what its source makes: run \"npm ci && npm run build\" in agent/K8sConsul.Agent/Ui"));
    }

    private static string[] NamesIn(string folder) => [.. Directory.EnumerateFiles(folder).Select(static file => Path.GetFileName(file)).Order(StringComparer.Ordinal)];

    private async Task RunAsync(string program, params string[] arguments)
    {
        using Process process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = _copy.FullName, RedirectStandardOutput = true, RedirectStandardError = true, UseShellExecute = false,
        })!;
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        string errors = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"{program} {string.Join(' ', arguments)}\n{await output}\n{errors}");
    }
}
