using System.Runtime.InteropServices;
using K8sConsul.Posix;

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

    /// <summary>Without its folder, and without the extension that it has on Windows.</summary>
    public static string Read()
    {
        string name = Path.GetFileName(Called());
        return name.EndsWith(".exe", StringComparison.OrdinalIgnoreCase) ? Path.GetFileNameWithoutExtension(name) : name;
    }

    /// <summary>Native code is told by the system. The shared runtime only tells the file with the code, which is the same under every name.</summary>
    public static string Called()
    {
        string name = Environment.GetCommandLineArgs()[0];
        if (!IsOnSharedRuntime)
        {
            return name;
        }

        // Other systems tell the launcher's file, so there the name must be that of a copy, and not of a link.
        return (HostSystem.UsesLinuxCalls ? Marshal.PtrToStringUTF8(AuxiliaryValue(CalledPath)) : Environment.ProcessPath) ?? name;
    }

    [LibraryImport("libc", EntryPoint = "getauxval")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint AuxiliaryValue(nuint type);
}
