using K8sConsul.Posix;
using K8sConsul.TemplateRunner.Configuration;

namespace K8sConsul.TemplateRunner.Writing;

/// <summary>A new file takes the place of the former one in one step.</summary>
internal sealed class ReplacingFile : PreparedFile
{
    private readonly TemplateConfig _config;
    private readonly TemporaryFile _temporary;
    private readonly bool _hasFormer;

    /// <exception cref="RenderFailedException">The owner that was asked for cannot be had.</exception>
    public ReplacingFile(TemplateConfig config, ReadOnlySpan<byte> content, FileState? former, Ownership ownership)
        : base(config.Destination)
    {
        _config = config;
        _hasFormer = former is not null;
        _temporary = TemporaryFile.Make(FolderOf(config.Destination), Path.GetFileName(config.Destination), content);
        try
        {
            ownership.GiveTo(_temporary.Path, config.Destination, former);
        }
        catch
        {
            _temporary.Dispose();
            throw;
        }
    }

    public override string CheckPath => _temporary.Path;

    /// <summary>Where the new file is made: only within a folder is taking a place one step.</summary>
    public static string FolderOf(string destination)
    {
        return Path.GetDirectoryName(Path.GetFullPath(destination)) ?? "/";
    }

    public override void Dispose()
    {
        _temporary.Dispose();
    }

    protected override void CommitFile()
    {
        if (_config.Backup && _hasFormer)
        {
            KeepFormer(_config.Destination);
        }

        _temporary.MoveTo(_config.Destination);
    }

    /// <summary>By a hard link, so that the destination is never without a file; the backup before this one is kept until that has worked.</summary>
    private static void KeepFormer(string path)
    {
        string backup = path + ".bak";
        string older = path + ".old.bak";
        bool hadBackup = File.Exists(backup);
        if (hadBackup)
        {
            NativeFiles.Replace(backup, older);
        }

        if (NativeFiles.Link(path, backup) is { } error)
        {
            if (hadBackup)
            {
                NativeFiles.Replace(older, backup);
            }

            throw new RenderFailedException($"link {path} {backup}: {error}");
        }

        if (hadBackup)
        {
            File.Delete(older);
        }
    }
}
