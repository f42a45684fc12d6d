using K8sConsul.Acl;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Subscriptions;

namespace K8sConsul.Server.MeshCatalog;

/// <summary>A topic whose records are <see cref="ProxyInput"/>s.</summary>
internal abstract class MeshTopic(string name) : Topic<ProxyInput>(name)
{
    /// <summary>A sidecar that lacks one of its views gets a list of all its upstreams, which it shares with no other.</summary>
    public sealed override bool IsCostlyToForward => true;

    public sealed override ProxyInput Decode(ReadOnlySpan<byte> value) => ProxyInput.Parse(value);

    public sealed override long? SizeOf(ProxyInput record) => record.SizeBytes;

    protected sealed override string KeyOf(ProxyInput record) => record.Key;

    protected sealed override bool IsUnchanged(ProxyInput before, ProxyInput after) => before.IsSame(after);

    protected sealed override bool IsVisible(ProxyInput record, Authorizer authorizer) => record.IsVisibleTo(authorizer);

    protected sealed override byte[] Encode(ProxyInput record)
    {
        using var json = new PooledBuffer();
        ProxyInput.Write(new GoJsonWriter(json, pretty: false), record);
        return json.Span.ToArray();
    }
}
