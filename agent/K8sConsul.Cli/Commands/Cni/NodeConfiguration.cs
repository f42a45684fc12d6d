using System.Runtime.Versioning;
using System.Text.Json;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Commands.Cni;

/// <summary>
/// Keeps our entry in the network configuration that the node's runtime uses, and in no other. An entry that the runtime cannot call
/// fails every pod of the node, while a missing one only leaves the pods of the mesh to <see cref="WaitingPods"/>.
/// So in doubt the entry is left out.
/// </summary>
[SupportedOSPlatform("linux")]
internal sealed class NodeConfiguration(string folder, string binFolder)
{
    private const int FileBytesMax = 1 << 20;

    /// <summary>As of the last update.</summary>
    public bool IsChained { get; private set; }

    /// <param name="obstacle">Why the entry must be left out, if the caller knows a reason.</param>
    /// <returns>A line for the log.</returns>
    /// <exception cref="IOException">A file cannot be read or replaced.</exception>
    public string Update(string? obstacle = null)
    {
        string[] files = Files();
        if (files is not [var used, .. var unused])
        {
            IsChained = false;
            return $"The plugin is not chained yet: {folder} has no network configuration";
        }

        obstacle ??= ObstacleOf(used);
        Edit(used, wantsEntry: obstacle is null);
        IsChained = obstacle is null;
        Array.ForEach(unused, file => Edit(file, wantsEntry: false));
        return obstacle is null ? $"The plugin is chained in {used}" : $"The plugin is not chained in {used}: {obstacle}";
    }

    /// <exception cref="IOException">A file cannot be read or replaced.</exception>
    public void Restore() => Array.ForEach(Files(), file => Edit(file, wantsEntry: false));

    /// <exception cref="JsonException">It is no file that we may edit.</exception>
    private static byte[] Read(string file) =>
        Path.GetExtension(file) == ".conflist" && FileStatus.IsRegular(file) && new FileInfo(file).Length <= FileBytesMax
            ? File.ReadAllBytes(file)
            : throw new JsonException("it is not a regular .conflist file of at most 1 MiB");

    private static void Edit(string file, bool wantsEntry)
    {
        byte[] present, wanted;
        try
        {
            present = Read(file);
            var list = new PluginList(present);
            wanted = wantsEntry ? list.WithOwnEntry() : list.WithoutOwnEntry();
        }
        catch (JsonException)
        {
            // No entry of ours was put into such a file. For the one that is used, Update reports the reason.
            return;
        }

        if (!wanted.AsSpan().SequenceEqual(present))
        {
            // The network's own installer may have replaced the file meanwhile.
            using var content = new MemoryStream(wanted);
            DurableFile.Write(file, content, File.GetUnixFileMode(file), () => File.ReadAllBytes(file).AsSpan().SequenceEqual(present));
        }
    }

    /// <summary>Runtimes use the first of these.</summary>
    private string[] Files() =>
    [
        .. Directory.GetFiles(folder).Where(static file => Path.GetExtension(file) is ".conf" or ".conflist" or ".json")
            .Order(StringComparer.Ordinal),
    ];

    /// <returns>Null if our entry can be added.</returns>
    private string? ObstacleOf(string file)
    {
        PluginList list;
        try
        {
            list = new PluginList(Read(file));
        }
        catch (JsonException invalid)
        {
            return invalid.Message;
        }

        if (!CniPlugin.Versions.Contains(list.Version, StringComparer.Ordinal))
        {
            return $"its cniVersion \"{list.Version}\" is not supported";
        }

        // If the other plugins are elsewhere, the runtime may not look into this folder.
        string? absent = list.OtherTypes.Append(PluginList.OwnType).FirstOrDefault(type => !File.Exists(Path.Combine(binFolder, type)));
        return absent is null ? null : $"the plugin {absent} is not in {binFolder}";
    }
}
