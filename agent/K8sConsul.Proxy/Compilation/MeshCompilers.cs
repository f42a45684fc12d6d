namespace K8sConsul.Proxy.Compilation;

/// <summary>The compilers of the tables that grow with the mesh. They remember one proxy's last feed, and compile what differs.</summary>
internal sealed class MeshCompilers
{
    private DestinationCompiler? _destinations;
    private SniTableCompiler? _serverNames;

    public DestinationCompiler Destinations => _destinations ??= new DestinationCompiler();

    public SniTableCompiler ServerNames => _serverNames ??= new SniTableCompiler();

    /// <summary>The next feed is compiled whole.</summary>
    public void Forget()
    {
        _destinations = null;
        _serverNames = null;
    }
}
