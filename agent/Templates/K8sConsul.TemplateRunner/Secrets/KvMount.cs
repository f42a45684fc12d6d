namespace K8sConsul.TemplateRunner.Secrets;

/// <summary>A mount of version 2 of the KV engine, whose API has a segment such as <c>data/</c> between the mount and the name.</summary>
/// <param name="Path">With a slash at its end.</param>
internal sealed record KvMount(string Path)
{
    private static readonly string[] Sections = ["data/", "metadata/", "subkeys/"];

    /// <param name="mountPath">As Vault reports it, which may be with the client's namespace in front.</param>
    /// <param name="clientNamespace">Empty for none.</param>
    public static KvMount Of(string mountPath, string clientNamespace)
    {
        string prefix = clientNamespace.Trim('/') + "/";
        return new KvMount(StartsWith(mountPath, prefix) && mountPath != prefix ? mountPath[prefix.Length..] : mountPath);
    }

    public string PathOfSecret(string path) => Insert(path, "data/", name => Sections.Any(section => StartsWith(name, section)));

    public string PathOfList(string path) => Insert(path, "metadata/", static name => StartsWith(name + "/", "metadata/"));

    private static bool StartsWith(string text, string prefix) => text.StartsWith(prefix, StringComparison.Ordinal);

    private string Insert(string path, string section, Predicate<string> hasSection)
    {
        if (!StartsWith(path + "/", Path))
        {
            return path;
        }

        string name = path.Length > Path.Length ? path[Path.Length..] : string.Empty;
        return hasSection(name) ? path : Path + section + name;
    }
}
