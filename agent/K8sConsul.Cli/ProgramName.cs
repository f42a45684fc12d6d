namespace K8sConsul.Cli;

/// <summary>The name by which the program was called. A link with one of these names is all of that program.</summary>
internal static class ProgramName
{
    public const string Template = "consul-template";
    public const string Cni = "consul-cni";
    public const string Envoy = "envoy";

    /// <summary>Without its folder, and without the extension that it has on Windows.</summary>
    public static string Read()
    {
        string name = Path.GetFileName(Called());
        return name.EndsWith(".exe", StringComparison.OrdinalIgnoreCase) ? Path.GetFileNameWithoutExtension(name) : name;
    }

    public static string Called() => Environment.GetCommandLineArgs()[0];
}
