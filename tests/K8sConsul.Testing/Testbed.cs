using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;

namespace K8sConsul.Testing;

/// <summary>Finds the third-party programs that tests need. The scripts in tests/testbed install them.</summary>
public static class Testbed
{
    public static string Folder { get; } = Environment.GetEnvironmentVariable("K8SCONSUL_TESTBED") ?? "/var/cache/k8sconsul-testbed";

    /// <summary>The test bed's programs, then the PATH.</summary>
    public static string SearchPath { get; } =
        Path.Combine(Folder, "bin") + Path.PathSeparator + Environment.GetEnvironmentVariable("PATH");

    /// <summary>The path of a program; see <see cref="Absent"/> for one that is not installed.</summary>
    public static string Program(string name)
    {
        Assert.False(
            CurrentTest.IsOfFirstTier,
            $"The README's test command needs only the SDK: a test that runs {name} needs [CiTier] or [FullTier].");
        return Find(name) ?? Absent($"{name} is absent: it is neither in {Folder}/bin nor on the PATH");
    }

    public static string? Find(string name) => Candidates(name).FirstOrDefault();

    /// <summary>A Python that has the module <c>consul</c>; the first on the PATH need not be Debian's.</summary>
    public static async Task<string> PythonWithConsulAsync()
    {
        foreach (string python in Candidates("python3"))
        {
            await using var probe = new BackgroundProcess(python, ["-c", "import consul"]);
            if (await probe.WaitForExitAsync() == 0)
            {
                return python;
            }
        }

        return Absent("no python3 on the PATH has the module consul (python3-consul)");
    }

    /// <summary>Skips the test with the reason. With CI=true it fails instead.</summary>
    [DoesNotReturn]
    public static string Absent(string reason)
    {
        Assert.False(Environment.GetEnvironmentVariable("CI") == "true", reason);
        Assert.Skip(reason);
        throw new UnreachableException();
    }

    private static IEnumerable<string> Candidates(string name) =>
        SearchPath.Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            .Select(folder => Path.Combine(folder, name))
            .Where(File.Exists);
}
