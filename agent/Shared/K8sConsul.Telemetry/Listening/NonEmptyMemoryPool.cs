using System.Buffers;
using Microsoft.AspNetCore.Connections.Features;

namespace K8sConsul.Listening;

/// <summary>The shared memory pool, except that a request for any size never gets an empty buffer.</summary>
/// <remarks>
/// Once a response is aborted, Kestrel lets its writer write into a buffer that it rents with the writer's size hint. For a hint of zero,
/// the shared pool returns no memory. A writer that asks until it has room, as that of Protocol Buffers does, would spin for ever.
/// </remarks>
internal sealed class NonEmptyMemoryPool : MemoryPool<byte>, IMemoryPoolFeature
{
    private const int DefaultSize = -1;

    public static NonEmptyMemoryPool Instance { get; } = new();

    public override int MaxBufferSize => Shared.MaxBufferSize;

    MemoryPool<byte> IMemoryPoolFeature.MemoryPool => this;

    public override IMemoryOwner<byte> Rent(int minBufferSize = DefaultSize) =>
        Shared.Rent(minBufferSize == 0 ? DefaultSize : minBufferSize);

    protected override void Dispose(bool disposing)
    {
        // The shared pool owns the buffers.
    }
}
