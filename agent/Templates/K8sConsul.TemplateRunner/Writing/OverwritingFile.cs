using K8sConsul.Posix;
using K8sConsul.TemplateRunner.Configuration;

namespace K8sConsul.TemplateRunner.Writing;

/// <summary>The same file gets another content: whoever reads meanwhile may see part of it.</summary>
internal sealed class OverwritingFile(TemplateConfig config, byte[] content, Ownership ownership) : PreparedFile(config.Destination)
{
    private TemporaryFile? _shown;

    /// <summary>Where texts are that somebody wants to look at: the folder of a file that is mounted by itself is often read-only.</summary>
    public static string CheckFolder => Path.GetTempPath();

    /// <summary>Made when somebody asks.</summary>
    public override string CheckPath => (_shown ??= TemporaryFile.Make(CheckFolder, Path.GetFileName(config.Destination), content)).Path;

    public override void Dispose()
    {
        _shown?.Dispose();
    }

    protected override void CommitFile()
    {
        string path = config.Destination;
        if (config.Backup && File.Exists(path))
        {
            FileModes.Copy(path, path + ".bak");
        }

        var options = new FileStreamOptions { Mode = FileMode.OpenOrCreate, Access = FileAccess.Write, BufferSize = 0 };
        using (FileStream file = FileModes.Open(path, options, ownership.NewFileMode))
        {
            file.Write(content);
            file.SetLength(content.Length);
            file.Flush(flushToDisk: true);
        }

        ownership.GiveTo(path);
    }
}
