using K8sConsul.Posix;

namespace K8sConsul.EndToEnd.Tests.OtherSystems;

/// <summary>The program of this system. On Linux it is made to take the paths that macOS takes.</summary>
public sealed class PortableSessionTests() : SessionTests(new Workstation(Launcher, AgentProcess.Program, OperatingSystem.IsWindows()))
{
    private static string[] Launcher => OperatingSystem.IsLinux() ? ["env", HostSystem.PortableVariable + "=1"] : [];
}
