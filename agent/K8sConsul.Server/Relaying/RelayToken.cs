using System.Text;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Tokens;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.Timing;

namespace K8sConsul.Server.Relaying;

/// <summary>The token in <c>migration.token_file</c>. It reads definitions for the relay, and never goes with a caller's request.</summary>
/// <param name="file">Empty without ACLs.</param>
internal sealed class RelayToken(string file)
{
    private const int FileBytesMax = 64 * 1024;

    private readonly LongWork _disk = new();

    /// <summary>It is read for each use, so that a new token needs no restart.</summary>
    /// <exception cref="ApiRefusedException">The file cannot be read.</exception>
    public Task<string> ReadAsync(CancellationToken cancellationToken) =>
        file.Length == 0 ? Task.FromResult(string.Empty) : _disk.QueueAsync(Read, cancellationToken);

    /// <returns>Why the token cannot read policies and roles, or null.</returns>
    public async Task<string?> FindFaultAsync(ITokenResolver tokens, CancellationToken cancellationToken)
    {
        try
        {
            string secret = await ReadAsync(cancellationToken).ConfigureAwait(false);
            Authorizer? rights = await tokens.ResolveAsync(secret, cancellationToken).ConfigureAwait(false);
            return rights?.May(AclAccess.Read, AclResource.Acl) == true
                ? null
                : "the token in migration.token_file does not exist, or lacks acl:read";
        }
        catch (ApiRefusedException refused)
        {
            return refused.Message;
        }
    }

    private string Read() => GoFile.TryReadAll(file, FileBytesMax, out string error) is { } content
        ? Encoding.UTF8.GetString(FileText.ToUtf8(content)).Trim()
        : throw ApiRefusedException.Failed($"migration.token_file: {error}", RefusalCode.UnreadableRules);
}
