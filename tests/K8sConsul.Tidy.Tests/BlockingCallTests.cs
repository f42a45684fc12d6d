using System.Text.RegularExpressions;

namespace K8sConsul.Tidy.Tests;

/// <summary>
/// A call to a disk blocks its thread, also through the asynchronous methods of a file. On the thread pool, it would hold up gossip, DNS
/// and all requests. No compiler knows the thread of a call, so each file that makes one is listed here under its reason.
/// </summary>
public sealed partial class BlockingCallTests
{
    private static readonly string[] _services =
    [
        "agent/K8sConsul.Agent", "agent/K8sConsul.Server", "agent/K8sConsul.Proxy", "operator/K8sConsul.Controllers",
        "operator/K8sConsul.Operator", "registrator",
    ];

    private static readonly string[] _fileUsers =
    [
        // After the start, they run only through LongWork, or on the thread of a log.
        "AccessLog", "AclSystemEndpoints", "AgentSession", "AgentTokens", "AllowedFiles", "AwsHost", "ClusterMemoryFiles", "ConfigFiles",
        "ConfigValidation", "ConfigWatcher", "CredentialChain", "DataDirectoryProbe", "DefaultNodeName", "HostInformation", "HostMetrics",
        "JobProgram", "JobRunner", "KeyringFile", "KnownFormats", "PemFiles", "PrivateFile", "QuarantineKeeper", "RegistrationStore",
        "RestartCheck", "ServerMetadataFile", "SharedProfile", "SnapshotEndpoints", "SnapshotFile", "TlsMaterial", "DiskSize",
        "AuditFile", "BackupFolder", "FollowedCas", "InitialManagementWatch", "RelayToken", "ServerCertificates", "WebPage",

        // They run when a program starts or stops, or opens a listener.
        "ClusterRecovery", "ConfigHost", "ContainerCommand", "DirectoryOrigin", "HostIdentity", "KubeAccess", "KubeConnection",
        "ListenSocket", "MachineCheck", "NodeIdentity", "OfflineLog", "Platform", "ServerSettings", "TlsFiles", "UnixSocketFile",

        // They use /proc, /etc/resolv.conf or the name of a socket.
        "DockerHost", "GoDialer", "ProcessFigures",

        // A backup is a process of its own, which does nothing else.
        "S3Credentials", "S3Store", "SnapshotCommand",
    ];

    [Fact]
    public void Only_the_listed_files_of_the_services_use_a_disk() => AssertUsers(
        _fileUsers, _services, FileCall(), "Make the call through LongWork, and add the file to the list.");

    /// <summary>The others have one thread for a loop that lasts, or cannot refer to <c>LongWork</c>.</summary>
    [Fact]
    public void Only_LongWork_starts_threads_for_work_that_blocks() => AssertUsers(
        ["BatchedUdpListener", "LogQueue", "LongWork", "NameResolver", "NetworkNamespace", "ProcessMemory", "WriteAheadLog"],
        ["agent", "operator", "registrator"],
        ThreadStart(),
        "Use LongWork.");

    private static void AssertUsers(string[] allowed, string[] folders, Regex call, string advice)
    {
        string[] users =
        [
            .. from file in Repository.Files("*.cs", folders)
               where call.IsMatch(File.ReadAllText(file))
               select Path.GetFileNameWithoutExtension(file),
        ];
        string[] added = [.. users.Except(allowed)];
        string[] unused = [.. allowed.Except(users)];
        Assert.True(added.Length == 0, $"{advice}\n{string.Join('\n', added)}");
        Assert.True(unused.Length == 0, $"These exceptions are no longer needed:\n{string.Join('\n', unused)}");
    }

    [GeneratedRegex(
        @"\b(File|Directory)\.(Append|Copy|Create|Delete|Enumerate|Exists|Get|Move|Open|Read|Resolve|Set|Write)"
        + @"|new (FileStream|FileInfo|DirectoryInfo|DriveInfo)\(|FileModes\.(Open|Create)|\bLineFile\b"
        + @"|\b(GoFile|LocalFiles|NativeFiles|OwnerWritable|PhysicalFileSystem|PrivateFile)\.",
        RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant)]
    private static partial Regex FileCall();

    [GeneratedRegex(@"new Thread\(|TaskCreationOptions\.LongRunning", RegexOptions.CultureInvariant)]
    private static partial Regex ThreadStart();
}
