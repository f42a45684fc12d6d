using K8sConsul.Posix;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>A file that only one run of <c>init</c> or <c>join</c> can hold open.</summary>
internal sealed class EnrolmentLock : IDisposable
{
    private readonly FileStream _file;
    private readonly string[] _createdFolders;

    /// <param name="createdFolders">Those that were created for this run, the innermost first.</param>
    /// <exception cref="CommandFailedException">Another run holds it.</exception>
    public EnrolmentLock(string path, string[] createdFolders)
    {
        _createdFolders = createdFolders;
        var options = new FileStreamOptions
        {
            Mode = FileMode.OpenOrCreate,
            Access = FileAccess.Write,
            Share = FileShare.None,
            Options = FileOptions.DeleteOnClose,
        };
        try
        {
            _file = FileModes.Open(path, options, FileModes.OwnerOnly);
        }
        catch (IOException failure)
        {
            throw new CommandFailedException($"Cannot lock the configuration. Another init or join may run: {failure.Message}", failure);
        }
    }

    public void Dispose()
    {
        _file.Dispose();

        // A refused run must leave no folder. It would keep its owner, although the next run may work for another agent's user.
        foreach (string folder in _createdFolders)
        {
            if (!Directory.EnumerateFileSystemEntries(folder).Any())
            {
                Directory.Delete(folder);
            }
        }
    }
}
