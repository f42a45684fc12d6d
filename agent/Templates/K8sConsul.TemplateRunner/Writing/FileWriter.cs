using System.Text;
using K8sConsul.Go;
using K8sConsul.Posix;
using K8sConsul.TemplateRunner.Configuration;

namespace K8sConsul.TemplateRunner.Writing;

/// <summary>
/// Puts a text where a destination wants it. Whoever reads the destination sees the former file or the new one, whole: the text
/// is written beside it, flushed, and renamed over it.
/// </summary>
internal sealed class FileWriter(Owners owners)
{
    private static readonly UTF8Encoding _utf8 = new(encoderShouldEmitUTF8Identifier: false);

    /// <summary>Writes unless the destination is already as it should be.</summary>
    /// <param name="config">Where and how.</param>
    /// <param name="text">What.</param>
    /// <returns>True when the file is another now.</returns>
    /// <exception cref="RenderFailedException">The former file is as it was.</exception>
    public bool Write(TemplateConfig config, string text)
    {
        using PreparedFile? prepared = Prepare(config, text);
        prepared?.Commit();
        return prepared is not null;
    }

    /// <summary>Writes the text beside the destination, unless that is already as it should be: then null.</summary>
    /// <inheritdoc cref="Write"/>
    /// <returns>To be committed, or dropped; null for nothing to do.</returns>
    public PreparedFile? Prepare(TemplateConfig config, string text)
    {
        string path = config.Destination;
        if (path.Length == 0)
        {
            throw new RenderFailedException("missing destination");
        }

        try
        {
            var ownership = Ownership.Of(config, owners);
            byte[] content = _utf8.GetBytes(text);
            FileState? former = FileState.Of(path);
            if (former is not null && !FileStatus.IsRegular(path, followLinks: true))
            {
                // Reading a pipe may wait for ever, and nobody wants a file in the place of /dev/null.
                throw new RenderFailedException($"open {path}: not a regular file");
            }

            if (former is { } state && ownership.IsThatOf(state) && HasContent(path, content))
            {
                return null;
            }

            PrepareFolder(path, config.CreateDestDirs);
            return config.WriteInPlace
                ? new OverwritingFile(config, content, ownership)
                : new ReplacingFile(config, content, former, ownership);
        }
        catch (Exception failure) when (GoErrors.IsFileFailure(failure))
        {
            throw new RenderFailedException($"open {path}: {GoErrors.OfFile(failure)}", failure);
        }
    }

    /// <summary>Adds to the end of the destination; other than <see cref="Write"/> it leaves a moment in which part of the text is there.</summary>
    /// <param name="config">Where and how.</param>
    /// <param name="text">What.</param>
    /// <exception cref="RenderFailedException">The text, or part of it, was not added.</exception>
    public void Append(TemplateConfig config, string text)
    {
        string path = config.Destination;
        try
        {
            var ownership = Ownership.Of(config, owners);
            PrepareFolder(path, config.CreateDestDirs);
            var options = new FileStreamOptions { Mode = FileMode.Append, Access = FileAccess.Write, BufferSize = 0 };
            using (FileStream file = FileModes.Open(path, options, ownership.NewFileMode))
            {
                file.Write(_utf8.GetBytes(text));
                file.Flush(flushToDisk: true);
            }

            ownership.GiveTo(path);
        }
        catch (Exception failure) when (GoErrors.IsFileFailure(failure))
        {
            throw new RenderFailedException($"open {path}: {GoErrors.OfFile(failure)}", failure);
        }
    }

    private static bool HasContent(string path, ReadOnlySpan<byte> content)
    {
        using FileStream file = new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        if (file.Length != content.Length)
        {
            return false;
        }

        Span<byte> buffer = stackalloc byte[4096];
        while (!content.IsEmpty)
        {
            int count = file.Read(buffer[..Math.Min(buffer.Length, content.Length)]);
            if (count == 0 || !buffer[..count].SequenceEqual(content[..count]))
            {
                return false;
            }

            content = content[count..];
        }

        return true;
    }

    private static void PrepareFolder(string path, bool create)
    {
        string folder = ReplacingFile.FolderOf(path);
        if (Directory.Exists(folder))
        {
            return;
        }

        if (!create)
        {
            throw new RenderFailedException("parent directory is missing");
        }

        OwnerWritable.CreateDirectory(folder);
    }
}
