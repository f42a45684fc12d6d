using System.Reflection;
using System.Runtime.Loader;

namespace K8sConsul.Testing;

/// <summary>
/// Runs a test against the product with one assembly replaced: <c>tests/K8sConsul.NextFormat</c> is <c>K8sConsul.Mesh</c> with another
/// format version and new fields. The test project must reference that project with <c>ReferenceOutputAssembly="false"</c>.
/// </summary>
public sealed class NextFormatBuild : AssemblyLoadContext
{
    private static readonly NextFormatBuild Instance = new();

    private NextFormatBuild()
    {
    }

    /// <param name="scenario">A static method. Its copy in a second instance of the test assembly runs.</param>
    /// <param name="arguments">Strings, numbers, and other types of the framework.</param>
    public static Task RunAsync(Delegate scenario, params object[] arguments)
    {
        Assembly tests = Instance.LoadFromAssemblyName(scenario.Method.Module.Assembly.GetName());
        return (Task)tests.ManifestModule.ResolveMethod(scenario.Method.MetadataToken)!.Invoke(null, arguments)!;
    }

    protected override Assembly? Load(AssemblyName assemblyName)
    {
        string name = assemblyName.Name!;
        if (name == "K8sConsul.Mesh")
        {
            string configuration = new DirectoryInfo(AppContext.BaseDirectory).Name;
            return LoadFromAssemblyPath(Checkout.File($"artifacts/bin/K8sConsul.NextFormat/{configuration}/{name}.dll"));
        }

        // This library stays shared, because it hands out the ports of the process.
        bool isReloaded = name.StartsWith("K8sConsul.", StringComparison.Ordinal)
            && name != typeof(NextFormatBuild).Assembly.GetName().Name;
        return isReloaded ? LoadFromAssemblyPath(Path.Combine(AppContext.BaseDirectory, name + ".dll")) : null;
    }
}
