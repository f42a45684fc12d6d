using K8sConsul.Cli.GoFlags;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>The flags with which a user accepts losses.</summary>
internal sealed class AcceptedLosses(FlagSet flags)
{
    private readonly Flag<bool> _all = flags.Bool("accept-losses", "Accept all items that are listed as 'Loss'.");

    private readonly ListFlag<string> _ids = flags.Strings(
        "accept-loss", "Accept the loss with this `ID`, which follows it in the list. May be repeated, or have IDs separated by commas.");

    public IEnumerable<string> Ids => _ids.Values.SelectMany(static list => list.Split(',', StringSplitOptions.TrimEntries));

    public bool Accepts(Finding loss) => _all.Value || Ids.Contains(loss.Id, StringComparer.Ordinal);
}
