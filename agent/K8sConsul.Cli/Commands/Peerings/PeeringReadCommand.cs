using System.Globalization;
using System.Text;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands.Peerings;

internal sealed class PeeringReadCommand : NamedPeeringCommand
{
    private readonly FormatFlag _format;

    public PeeringReadCommand(Terminal terminal)
        : base(terminal)
    {
        _format = new FormatFlag(Flags);
    }

    protected override string UsageText => """
        Usage: consul peering read [options]

          Shows a peer of this cluster, and checks whether it is reachable.

              $ consul peering read -name west

        """;

    protected override int Execute(ConsulClient client)
    {
        if (_format.Mistake is { } mistake)
        {
            return Fail(mistake);
        }

        if (!TrySend(client, PeeringApi.Get(Name, Http.Query), "Error reading peering", out Peering? peering))
        {
            return ExitCode.Failure;
        }

        if (peering is null)
        {
            return Fail($"No peering with name {Name} found.");
        }

        Terminal.Print(
            _format.IsJson ? GoJsonText.Of(peering, ConsulJsonContext.Default.Peering) : Format(peering), _format.IsJson);
        return ExitCode.Success;
    }

    private static string Format(Peering peering)
    {
        var text = new StringBuilder();
        text.Append(EscapedText.Of($"Name:         {peering.Name}\nID:           {peering.ID}\n"));
        text.Append(EscapedText.Of($"State:        {peering.State}\n"));
        if (peering.Meta is { Count: > 0 } meta)
        {
            text.Append("Meta:\n");
            foreach ((string key, string value) in meta.OrderBy(static pair => pair.Key, StringComparer.Ordinal))
            {
                text.Append(EscapedText.Of($"    {key}={value}\n"));
            }
        }

        text.Append(EscapedText.Of($"\nPeer ID:               {peering.PeerID}\n"));
        text.Append(EscapedText.Of($"Peer Server Name:      {peering.PeerServerName}\n"));
        text.Append(EscapedText.Of($"Peer CA Pems:          {peering.PeerCAPems?.Count ?? 0}\n"));
        if (peering.PeerTrustDomain is { } trustDomain)
        {
            text.Append(EscapedText.Of($"Peer Trust Domain:     {trustDomain}\n"));
        }

        if (peering.PeerServerAddresses is { Count: > 0 } addresses)
        {
            text.Append("Peer Server Addresses:\n");
            foreach (string address in addresses)
            {
                text.Append(EscapedText.Of($"    {address}\n"));
            }
        }

        PeeringStreamStatus status = peering.StreamStatus;
        text.Append(EscapedText.Of($"\nImported Services: {status.ImportedServices?.Count ?? 0}\n"));
        text.Append(EscapedText.Of($"Exported Services: {status.ExportedServices?.Count ?? 0}\n"));
        text.Append(EscapedText.Of($"\nLast Heartbeat:    {Time(status.LastHeartbeat)}\n"));
        text.Append(EscapedText.Of($"Last Send:         {Time(status.LastSend)}\n"));
        text.Append(EscapedText.Of($"Last Receive:      {Time(status.LastReceive)}\n"));
        text.Append(EscapedText.Of($"\nCreate Index: {peering.CreateIndex}\nModify Index: {peering.ModifyIndex}"));
        return text.ToString();
    }

    private static string Time(DateTimeOffset? time)
    {
        return time is { } known ? known.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture) : "never";
    }
}
