namespace K8sConsul.Agent.Views;

/// <summary>One decoded entry of a view.</summary>
/// <param name="hash">Of the key and the encoded value.</param>
/// <param name="sizeBytes">The memory that it takes.</param>
internal abstract class ViewRecord(byte[] key, UInt128 hash, long sizeBytes)
{
    public ReadOnlySpan<byte> Key => key;

    public UInt128 Hash => hash;

    public long SizeBytes => sizeBytes;

    /// <summary>The number of copies that have it. <see cref="RecordPool"/> counts them.</summary>
    public int Holders { get; set; }
}

/// <inheritdoc/>
internal sealed class ViewRecord<T>(byte[] key, UInt128 hash, long sizeBytes, T value) : ViewRecord(key, hash, sizeBytes)
{
    public T Value => value;
}
