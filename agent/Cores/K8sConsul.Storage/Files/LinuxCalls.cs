namespace K8sConsul.Storage;

/// <summary>The choice that <c>HostSystem</c> makes for the rest of the program. A core cannot refer to that project.</summary>
internal static class LinuxCalls
{
    public static bool AreUsed { get; } = OperatingSystem.IsLinux() && Environment.GetEnvironmentVariable("K8SCONSUL_PORTABLE") != "1";
}
