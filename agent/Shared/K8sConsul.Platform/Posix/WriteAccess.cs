using System.Runtime.InteropServices;

namespace K8sConsul.Posix;

/// <summary>Asks whether this process may write to a path, without writing. Windows tells only whether the path exists.</summary>
/// <remarks>The result is zero, or the errno with which a write would fail.</remarks>
public static class WriteAccess
{
    /// <summary>ENOENT.</summary>
    public const int Missing = 2;

    public static int OfFile(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            return Path.Exists(path) ? 0 : Missing;
        }

        int result = HostSystem.UsesLinuxCalls
            ? NativeMethods.EffectiveAccess(path, NativeMethods.MayWrite)
            : NativeMethods.Access(path, NativeMethods.MayWrite);
        return result == 0 ? 0 : Marshal.GetLastPInvokeError();
    }

    /// <summary>For creating a file in a folder.</summary>
    /// <param name="path">A full path.</param>
    public static int OfFolder(string path)
    {
        // Root may write to these by their mode, but the kernel creates no file there.
        const int Denied = 13;
        if (Path.TrimEndingDirectorySeparator(path) is "/proc" or "/sys")
        {
            return Denied;
        }

        // The dot also demands that the path is a folder, and that it may be entered.
        return OfFile(Path.Join(path, "."));
    }
}
