namespace K8sConsul.Proxy.Compilation;

/// <summary>The compilers of the tables that grow with the mesh. They remember one proxy's last feed, and compile what differs.</summary>
internal sealed class MeshCompilers
{
    public DestinationCompiler Destinations => field ??= new DestinationCompiler();

    public SniTableCompiler ServerNames => field ??= new SniTableCompiler();
}
