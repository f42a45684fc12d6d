namespace K8sConsul.Tidy.Tests;

/// <summary>Tests rarely run on Windows and macOS, so these rules keep new code from depending on Linux unnoticed.</summary>
public sealed class PortabilityTests
{
    /// <param name="call">What differs between systems.</param>
    /// <param name="owners">The files that may use it. Others ask the boundary in <c>K8sConsul.Posix</c>.</param>
    [Theory]
    [InlineData("OperatingSystem.IsLinux", "HostSystem LinuxCalls PhysicalFileSystem TlsIdentity")]
    [InlineData("PosixSignalRegistration", "SignalHandler")]
    [InlineData("TcpKeepAliveRetryCount", "SocketOptions")]
    [InlineData("UnixCreateMode", "FileModes PhysicalFileSystem RotatingLogFile SnapshotFiles")]
    [InlineData("File.Copy(", "FileModes")]
    [InlineData("overwrite: true", "DurableFile FileModes FolderStore NativeFiles PhysicalFileSystem")]
    public void Only_the_boundary_uses_what_differs_between_systems(string call, string owners)
    {
        IEnumerable<string> users = Repository.Files("*.cs", "agent")
            .Where(file => File.ReadAllText(file).Contains(call, StringComparison.Ordinal))
            .Select(file => Path.GetFileNameWithoutExtension(file));

        Assert.Equal(owners.Split(' '), users.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void The_build_starts_no_shell()
    {
        string[] patterns = ["*.csproj", "*.props", "*.targets"];
        IEnumerable<string> files = patterns.SelectMany(pattern =>
            Repository.Files(pattern, "agent", "operator", "registrator", "tests").Concat(Directory.GetFiles(Repository.Root, pattern)));

        Assert.DoesNotContain(files, file => File.ReadAllText(file).Contains("<Exec ", StringComparison.Ordinal));
    }
}
