namespace K8sConsul.Vault;

/// <summary>The client's only access to files. Both methods throw a <see cref="VaultException"/> that says why they failed.</summary>
public interface IVaultFiles
{
    string ReadText(string path);

    /// <summary>The paths of the files that are directly in the folder.</summary>
    IReadOnlyList<string> List(string folder);
}
