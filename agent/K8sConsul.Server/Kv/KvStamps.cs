using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Kv;

/// <summary>Gives the leader's commands the time and the author that the history of keys records.</summary>
public sealed class KvStamps(StateStore store, TimeProvider time)
{
    /// <summary>Only a command that may add a version gets a stamp. Release 2.2 could not read the others with one.</summary>
    public KvStamp? For(ApiRequest request, string verb, string key) => AddsVersion(verb, key) ? Create(request) : null;

    /// <inheritdoc cref="For(ApiRequest, string, string)"/>
    public KvStamp? For(ApiRequest request, IReadOnlyList<TxnOperation> operations)
    {
        for (int i = 0; i < operations.Count; i++)
        {
            if (operations[i] is TxnKvOperation kv && AddsVersion(kv.Verb, kv.Entry.Key))
            {
                return Create(request);
            }
        }

        return null;
    }

    public KvStamp Create(ApiRequest request)
    {
        TokenIdentity identity = request.Identity;
        var author = new KvAuthor
        {
            AccessorId = identity.AccessorId,
            Description = identity.Description,
            AuthMethod = identity.AuthMethod,
            Subject = identity.Subject,
            Node = TokenIdentity.Truncate(request.Source.Node, TokenIdentity.TextLengthMax),
            Address = TokenIdentity.Truncate(request.Source.ClientAddress, TokenIdentity.TextLengthMax),
        };
        return new KvStamp(time.GetUtcNow(), author);
    }

    private bool AddsVersion(string verb, string key) =>
        store.Current.KeepsKvHistory(key, isPrefix: verb == KvVerb.DeleteTree) && KvVerb.IsWrite(verb);
}
