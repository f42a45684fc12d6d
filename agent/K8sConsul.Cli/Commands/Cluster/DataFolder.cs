using System.Text;
using K8sConsul.Agent.Hosting;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.Posix;
using K8sConsul.Storage;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>The agent's data directory. Each method has only the agent's rights, so a link gains the agent nothing.</summary>
/// <param name="path">A full path. The names of the methods are relative to it.</param>
internal sealed class DataFolder(string path, AgentAccount account)
{
    private const int FileBytesMax = 1024 * 1024;

    public string Path => path;

    /// <summary>For messages, and for code that runs within <see cref="AgentAccount.Assume"/>.</summary>
    public string PathOf(string name) => System.IO.Path.Combine(path, name);

    /// <summary>Creates the directory of an agent that is another user, for whom the checks of root would say nothing.</summary>
    /// <exception cref="CommandFailedException">That user cannot write to it.</exception>
    public void RequireAccess()
    {
        if (!account.IsOtherUser)
        {
            return;
        }

        account.CreateStateDirectory(path);
        Change(".access-probe", static probe =>
        {
            AgentAccount.CreatePrivateFolder(probe);
            Directory.Delete(probe);
        });
    }

    public bool Has(string name)
    {
        using EffectiveUser? agent = account.Assume();
        return System.IO.Path.Exists(PathOf(name));
    }

    /// <returns>Empty if there is no such file.</returns>
    public string Read(string name)
    {
        using EffectiveUser? agent = account.Assume();
        if (!FileStatus.IsRegular(PathOf(name), followLinks: true))
        {
            return string.Empty;
        }

        byte[] content = GoFile.TryReadAll(PathOf(name), FileBytesMax, out string error) ?? throw new CommandFailedException(error);
        return Encoding.UTF8.GetString(content);
    }

    /// <summary>Replaces a file atomically, and creates its folder.</summary>
    public void Write(string name, string content) => Change(name, file =>
    {
        AgentAccount.CreatePrivateFolder(System.IO.Path.GetDirectoryName(file)!);
        PrivateFile.Replace(file, Encoding.UTF8.GetBytes(content));
    });

    /// <summary>Creates a folder, or empties it without deleting it.</summary>
    public void Clear(string name) => Change(name, static folder =>
    {
        AgentAccount.CreatePrivateFolder(folder);
        Array.ForEach(Directory.GetFileSystemEntries(folder), DeleteEntry);
    });

    /// <summary>Durably moves a folder to the top of the data directory.</summary>
    public void Move(string name, string newName) => Change(newName, target =>
    {
        Directory.Move(PathOf(name), target);
        PhysicalFileSystem.Instance.FlushDirectory(path);
    });

    /// <summary>Deletes a file, or a folder with its content, if there is one.</summary>
    public void Delete(string name)
    {
        if (Has(name))
        {
            Change(name, DeleteEntry);
        }
    }

    private static void DeleteEntry(string entry)
    {
        if (Directory.Exists(entry))
        {
            Directory.Delete(entry, recursive: true);
        }
        else
        {
            File.Delete(entry);
        }
    }

    private void Change(string name, Action<string> change)
    {
        using EffectiveUser? agent = account.Assume();
        try
        {
            AgentAccount.CreatePrivateFolder(path);
            change(PathOf(name));
        }
        catch (UnauthorizedAccessException failure) when (account.IsOtherUser)
        {
            throw new CommandFailedException(
                $"The agent's user cannot write to {PathOf(name)}: {GoErrors.OfFile(failure)}. {path} and its content must belong to it.",
                failure);
        }
    }
}
