using K8sConsul.Agent.Acl;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Http;
using K8sConsul.Agent.Lifecycle.Restarts;
using K8sConsul.Agent.Lifecycle.Settings;
using K8sConsul.Agent.Membership;
using K8sConsul.Go;
using K8sConsul.Posix;
using K8sConsul.Server.Consensus;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Lifecycle.Preparing;

/// <summary>
/// Says whether this user could open on this machine what prepared settings name: folders, stored files, sockets and addresses. It changes
/// nothing, and ignores what a running agent holds. The start does not ask it, but opens them; <c>GeneratedStartTests</c> compares the two.
/// </summary>
/// <remarks>
/// An error names the full path. The data directory of the operator's trial is empty, and the operator gives no verdict on a path in it.
/// </remarks>
public sealed class MachineCheck
{
    /// <summary>ENOSPC.</summary>
    private const int NoSpace = 28;

    private readonly RuntimeConfig _config;

    private MachineCheck(RuntimeConfig config)
    {
        _config = config;
    }

    /// <param name="assumeAgent">Gives the process the rights of the agent's user, while it reads the data directory.</param>
    /// <returns>Why the start would fail, or null.</returns>
    public static string? FindError(PreparedSettings settings, TimeProvider time, Func<IDisposable?>? assumeAgent = null)
    {
        var check = new MachineCheck(settings.Config);
        try
        {
            check.CheckLogFile();
            using (assumeAgent?.Invoke())
            {
                check.CheckDataDirectory(time);
                foreach (GossipPoolOptions pool in GossipSettings.Preview(settings.Config, settings.Restart))
                {
                    CheckGossipFiles(pool);
                }
            }

            check.CheckPidFile();
            check.CheckSockets();
            return ListenerCheck.FindError(settings.Config);
        }
        catch (Exception failure) when (failure is AgentFailedException or IOException or UnauthorizedAccessException)
        {
            return failure.Message;
        }
    }

    private static void CheckGossipFiles(GossipPoolOptions pool)
    {
        try
        {
            KeyringFile.Read(pool.KeyringFile, pool.EncryptKey.Span);
        }
        catch (KeyringException failure)
        {
            throw new AgentFailedException(GossipSettings.WhyNoKeyring(failure.Message), failure);
        }

        if (pool.SnapshotFile is { } snapshot)
        {
            RequireFile("data_dir", snapshot, AccessOfCreatedFolder);
        }
    }

    /// <summary>The log is opened first, so its folder cannot be one that the agent creates.</summary>
    private void CheckLogFile()
    {
        if (_config.Log.File.Length > 0)
        {
            string folder = FolderOf(_config.Log.File);
            Require("log_file", folder, WriteAccess.OfFolder(folder));
        }
    }

    private void CheckDataDirectory(TimeProvider time)
    {
        if (_config.Identity.DataDirectory is not { Length: > 0 } data)
        {
            return;
        }

        if (NodeIdentity.Find(_config.Identity) is null)
        {
            Require("data_dir", data, AccessOfCreatedFolder(Path.GetFullPath(data)));
            Require("data_dir", data, IsOnFullDisk(Path.GetFullPath(data)) ? NoSpace : 0);
        }

        // Its constructor reads the kept tokens.
        _ = new AgentTokens(_config.Acl, data);
        if (ServerMetadataFile.Of(_config, time, NullLogger.Instance) is { } metadata)
        {
            metadata.CheckAge();
            string raft = Path.GetFullPath(Path.Combine(data, "raft"));
            Require("data_dir", raft, AccessOfCreatedFolder(raft));
            if (ClusterRecovery.FindForeignLog(raft) is { } foreign)
            {
                throw new AgentFailedException($"data_dir: {foreign} is the log of HashiCorp's Consul, which this program cannot read");
            }
        }
    }

    private void CheckPidFile()
    {
        if (_config.Identity.PidFile is { Length: > 0 } path)
        {
            RequireNoFolderOfData("pid_file", path);
            RequireFile("pid_file", path, AccessOnceDataDirectoryExists);
        }
    }

    private void CheckSockets()
    {
        foreach (string path in HttpSettings.SocketPaths(_config))
        {
            if (UnixSocketFile.IsOtherFile(path))
            {
                throw new AgentFailedException($"addresses: {path} exists, and is not a socket");
            }

            RequireNoFolderOfData("addresses", path);
            Require("addresses", path, AccessOnceDataDirectoryExists(FolderOf(path)));
            UnixSocketFile.CheckOwner(path, HttpSettings.SocketAccess(_config));
        }
    }

    private void RequireNoFolderOfData(string key, string path)
    {
        if (IsFolderOfData(Path.GetFullPath(path)))
        {
            throw new AgentFailedException($"{key}: {Path.GetFullPath(path)} is the data directory, or a folder above it");
        }
    }

    private int AccessOnceDataDirectoryExists(string folder) =>
        IsFolderOfData(folder) ? AccessOfCreatedFolder(folder) : WriteAccess.OfFolder(folder);

    /// <summary>The agent creates its data directory and the folders above it before it opens other files.</summary>
    private bool IsFolderOfData(string fullPath)
    {
        string data = _config.Identity.DataDirectory;
        return data.Length > 0 && WithSeparator(Path.GetFullPath(data)).StartsWith(WithSeparator(fullPath), StringComparison.Ordinal);

        static string WithSeparator(string path) => Path.EndsInDirectorySeparator(path) ? path : path + Path.DirectorySeparatorChar;
    }

    /// <summary>For a folder that the agent creates, with its parents, if it is missing.</summary>
    private static int AccessOfCreatedFolder(string folder)
    {
        int errno = WriteAccess.OfFolder(folder);
        return errno == WriteAccess.Missing && Path.GetDirectoryName(folder) is { } parent ? AccessOfCreatedFolder(parent) : errno;
    }

    /// <summary>Root may use the reserved blocks. Some file systems report no size at all.</summary>
    private static bool IsOnFullDisk(string folder)
    {
        if (!Directory.Exists(folder))
        {
            return Path.GetDirectoryName(folder) is { } parent && IsOnFullDisk(parent);
        }

        if (OperatingSystem.IsWindows())
        {
            return false;
        }

        var disk = new DriveInfo(folder);
        return disk.TotalSize > 0 && (Environment.IsPrivilegedProcess ? disk.TotalFreeSpace : disk.AvailableFreeSpace) == 0;
    }

    /// <summary>For a file that the agent writes if it exists, and creates otherwise.</summary>
    private static void RequireFile(string key, string path, Func<string, int> accessOfFolder)
    {
        if (Directory.Exists(path))
        {
            throw new AgentFailedException($"{key}: {Path.GetFullPath(path)} is a directory");
        }

        int errno = WriteAccess.OfFile(path);
        Require(key, path, errno == WriteAccess.Missing ? accessOfFolder(FolderOf(path)) : errno);
    }

    private static void Require(string key, string path, int errno)
    {
        if (errno != 0)
        {
            throw new AgentFailedException($"{key}: cannot write to {Path.GetFullPath(path)}: {GoErrors.OfErrno(errno)}");
        }
    }

    private static string FolderOf(string file)
    {
        string path = Path.GetFullPath(file);
        return Path.GetDirectoryName(path) ?? path;
    }
}
