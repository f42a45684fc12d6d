namespace K8sConsul.Proxy.Transport;

/// <summary>Can stop connections from taking more input for a moment.</summary>
internal interface IReadBrake
{
    /// <returns>Whether the reader must not read now. It is then woken when it may.</returns>
    bool Holds(IWakeable reader);
}
