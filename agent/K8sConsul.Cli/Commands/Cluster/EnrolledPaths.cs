namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>Where an enrolment is stored in a configuration folder. The agent reads no subfolder as configuration.</summary>
/// <param name="Folder">A full path.</param>
internal sealed record EnrolledPaths(string Folder)
{
    /// <summary>It is written last, so a machine is enrolled exactly if this file exists.</summary>
    public string Config => Path.Combine(Folder, "enrolled.hcl");

    public string TlsFolder => Path.Combine(Folder, "tls");

    public string CaCertificates => Path.Combine(TlsFolder, "enrolled-ca.pem");

    public string CaKey => Path.Combine(TlsFolder, "enrolled-ca-key.pem");

    /// <summary>It exists only while a join is unfinished.</summary>
    public string AttemptSecret => Path.Combine(TlsFolder, "join-attempt");

    /// <summary>Where the files are validated before they replace anything.</summary>
    public EnrolledPaths Draft => new(Path.Combine(Folder, ".enrolling"));
}
