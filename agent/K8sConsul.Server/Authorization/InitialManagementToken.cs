using System.Security.Cryptography;
using System.Text;
using K8sConsul.Api.Tokens;
using K8sConsul.State;
using K8sConsul.State.Acl;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.Authorization;

/// <summary>The token of <c>acl.tokens.initial_management</c>, and whether somebody has deleted it. It is thread-safe.</summary>
/// <remarks>
/// The token also works while it is not stored: before the leader has ACLs, after a restore, and in a secondary datacenter. Only a deletion
/// ends that. The state keeps no trace of a deletion, so each server notices for itself that the token has gone without a restore. One that
/// has not applied the deletion itself, as after a snapshot from the leader, learns of it from the others.
/// </remarks>
internal sealed class InitialManagementToken(AclOptions options, StateStore store)
{
    /// <summary>That of the token when a leader stores it.</summary>
    public const string Description = "Initial Management Token";

    private const string DeletionWarning =
        "This token is also set in acl.tokens.initial_management. A restarted server stores it again, and secondary datacenters with that "
        + "setting still accept it. Remove the setting from all servers, and restart them.";

    private readonly Lock _gate = new();

    // Guarded by _gate.
    private (int Restores, ulong CreateIndex)? _stored;
    private Deletion? _deletion;
    private ulong _lastIndexAtStart;

    /// <summary>Names the configured secret in a file, and to other servers.</summary>
    public string Digest => field ??= Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(options.InitialManagement)));

    /// <summary>Whether the token works only because this server knows of no deletion.</summary>
    public bool MayHaveMissedDeletion => !options.HasPrimaryElsewhere && !IsStored && FindDeletion() is not { IsUndone: false };

    private bool IsStored => store.Current.AclTokenBySecret(options.InitialManagement) is not null;

    /// <summary>Whether the secret has all rights although no stored token has it.</summary>
    public bool Grants(string secret) =>
        Secrets.Match(secret, options.InitialManagement) && (options.HasPrimaryElsewhere || FindDeletion() is not { IsUndone: false });

    /// <returns>Null unless this is the configured token.</returns>
    public string? WarningForDeleting(TokenRecord? token)
    {
        if (token is null || !Secrets.Match(token.SecretId, options.InitialManagement))
        {
            return null;
        }

        // The deletion is noticed only if the token has been seen before.
        _ = FindDeletion();
        return DeletionWarning;
    }

    /// <summary>Takes over from an earlier run of this server. Call it before the log is applied.</summary>
    /// <param name="lastIndex">The end of the log. The deletions up to there are applied once more, and are no news.</param>
    /// <param name="deleted">The <c>CreateIndex</c> of the token whose deletion that run has noticed; null if there was none.</param>
    public void Resume(ulong lastIndex, ulong? deleted)
    {
        lock (_gate)
        {
            _lastIndexAtStart = lastIndex;
            _deletion = deleted is { } createIndex ? new Deletion(createIndex, IsFromEarlierRun: true) : null;
        }
    }

    /// <summary>Responds to another server, which has sent the <see cref="Digest"/> of its token.</summary>
    /// <returns>The <c>CreateIndex</c> of the deleted token; 0 if it is not deleted, or if this server has another one.</returns>
    public ulong ReportDeletion(string digest) =>
        digest.Length > 0 && Secrets.Match(digest, Digest) && FindDeletion() is { IsUndone: false } deletion ? deletion.CreateIndex : 0;

    /// <summary>Takes over what another server has reported, unless this one knows of that deletion or of a later one.</summary>
    public void AdoptDeletion(ulong createIndex)
    {
        lock (_gate)
        {
            if (MayHaveMissedDeletion && createIndex > (_deletion?.CreateIndex ?? 0))
            {
                _deletion = new Deletion(createIndex, IsFromEarlierRun: false);
            }
        }
    }

    /// <summary>Compares the present state with the one of the last call.</summary>
    /// <param name="watches">Gets all that can change the result.</param>
    /// <returns>The last deletion; null if there has been none, or if the token was brought back on purpose.</returns>
    public Deletion? FindDeletion(WatchSet? watches = null)
    {
        lock (_gate)
        {
            StateSnapshot state = store.Current;
            if (watches is not null)
            {
                state.WatchRestore(watches);
            }

            TokenRecord? token = state.AclTokenBySecret(options.InitialManagement, watches);
            if (token is null)
            {
                if (_stored is { } last && last.Restores == state.Restores && state.AclTokens().Index > _lastIndexAtStart)
                {
                    _deletion = new Deletion(last.CreateIndex, IsFromEarlierRun: false);
                }
            }
            else if (_deletion is { } known && token.CreateIndex > known.CreateIndex && token.Description == Description)
            {
                _deletion = known with { IsUndone = true };
            }
            else if (state.AppliedIndex >= _lastIndexAtStart)
            {
                // Somebody wants the token, and has restored it, created it or given it a description of their own.
                _deletion = null;
            }

            // The leader deletes a token that has expired, and that is nobody's request.
            _stored = token is { ExpirationTime: null } ? (state.Restores, token.CreateIndex) : null;
            return _deletion;
        }
    }

    /// <param name="CreateIndex">That of the deleted token.</param>
    /// <param name="IsFromEarlierRun">Whether this server has been restarted since.</param>
    internal sealed record Deletion(ulong CreateIndex, bool IsFromEarlierRun)
    {
        /// <summary>Whether a leader has stored the token again.</summary>
        public bool IsUndone { get; init; }
    }
}
