using System.Runtime.InteropServices;

namespace K8sConsul.Cli;

/// <summary>The name by which the program was called. A link with one of these names is all of that program.</summary>
internal static partial class ProgramName
{
    public const string Template = "consul-template";
    public const string Cni = "consul-cni";
    public const string Envoy = "envoy";

    /// <summary>Of the kernel's notes for a new process: the path that was given to execve.</summary>
    private const nuint CalledPath = 31;

    public static bool IsOnSharedRuntime => Environment.GetCommandLineArgs()[0].EndsWith(".dll", StringComparison.Ordinal);

    /// <summary>Without its folder.</summary>
    public static string Read() => Path.GetFileName(Called());

    /// <summary>Native code is told by the system. The shared runtime only tells the file with the code, which is the same under every name.</summary>
    public static string Called()
    {
        string name = Environment.GetCommandLineArgs()[0];
        return IsOnSharedRuntime && OperatingSystem.IsLinux()
            ? Marshal.PtrToStringUTF8(AuxiliaryValue(CalledPath)) ?? name
            : name;
    }

    [LibraryImport("libc", EntryPoint = "getauxval")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint AuxiliaryValue(nuint type);
}
