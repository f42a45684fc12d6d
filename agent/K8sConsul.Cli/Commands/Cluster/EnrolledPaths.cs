namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>Where an enrolment is stored in a configuration folder. The agent reads no subfolder as configuration.</summary>
/// <param name="Folder">A full path.</param>
internal sealed record EnrolledPaths(string Folder)
{
    /// <summary>It is written last, so a machine is enrolled exactly if this file exists.</summary>
    public string Config => Path.Combine(Folder, "enrolled.hcl");

    /// <summary>It sorts before the user's files, so these override it.</summary>
    public string Defaults => Path.Combine(Folder, "00-enrolled-defaults.hcl");

    /// <summary>It is locked while a command runs. The agent starts meanwhile, and would warn of it among its configuration.</summary>
    public string Lock => Path.Combine(TlsFolder, "enrolling.lock");

    public string TlsFolder => Path.Combine(Folder, "tls");

    public string CaCertificates => Path.Combine(TlsFolder, "enrolled-ca.pem");

    public string CaKey => Path.Combine(TlsFolder, "enrolled-ca-key.pem");

    /// <summary>It exists only while a join is unfinished, which includes the agent's restart.</summary>
    public string AttemptSecret => Path.Combine(TlsFolder, "join-attempt");

    /// <summary>Where the files are validated before they replace anything.</summary>
    public EnrolledPaths Draft => new(Path.Combine(Folder, ".enrolling"));
}
