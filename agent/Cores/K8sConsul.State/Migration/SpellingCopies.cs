using System.Globalization;
using K8sConsul.Go;
using K8sConsul.MessagePack;
using K8sConsul.State.Commands;

namespace K8sConsul.State.Migration;

/// <summary>
/// Consul finds a config entry, and the intentions of a destination, without regard to case. Here they apply to one spelling, so each
/// other spelling that is in use gets a copy.
/// </summary>
internal sealed class SpellingCopies(Findings findings)
{
    /// <summary>A name has many spellings, so a small snapshot could otherwise grow without bound.</summary>
    private const long CopiedBytesMax = 64 * 1024 * 1024;

    private readonly ServiceSpellings _spellings = new();
    private readonly List<StateRecord> _entries = [];
    private readonly List<StateRecord> _intentions = [];
    private long _copiedBytes;

    public void AddService(Fields service) => _spellings.AddService(service);

    public void AddEntry(Fields entry)
    {
        _spellings.AddEntry(entry);
        if (ServiceSpellings.IsNamedAfterService(entry))
        {
            _entries.Add(StateRecord.Of(CommandType.ConfigEntry, entry));
        }
    }

    public void AddIntention(Fields intention)
    {
        _spellings.AddDestination(intention.Text("DestinationName"));
        _intentions.Add(StateRecord.Of(CommandType.LegacyIntention, intention));
    }

    /// <exception cref="MsgPackFormatException">The copies exceed <see cref="CopiedBytesMax"/>.</exception>
    public IEnumerable<StateRecord> Create()
    {
        _spellings.AddLikelyDestinations();
        IEnumerable<StateRecord> entries = Copy(_entries, "Name", ItemId.OfEntry);
        foreach (StateRecord copy in entries.Concat(Copy(_intentions, "DestinationName", ItemId.OfIntention)))
        {
            _copiedBytes += copy.Body.Length;
            if (_copiedBytes > CopiedBytesMax)
            {
                throw new MsgPackFormatException(string.Create(
                    CultureInfo.InvariantCulture, $"the copies of entries for names that differ in case exceed {CopiedBytesMax} bytes"));
            }

            yield return copy;
        }
    }

    private IEnumerable<StateRecord> Copy(List<StateRecord> originals, string nameField, Func<Fields, ItemId> idOf)
    {
        HashSet<ItemId> present = [.. originals.Select(record => idOf(record.Decode()))];
        foreach (StateRecord record in originals)
        {
            Fields original = record.Decode();
            foreach (string spelling in _spellings.Of(original.Text(nameField)))
            {
                Fields copy = record.Decode();
                copy[nameField] = spelling;
                if (!present.Add(idOf(copy)))
                {
                    continue;
                }

                RenewId(copy, "ID", spelling);
                foreach (Fields source in copy.Maps("Sources"))
                {
                    RenewId(source, "LegacyID", spelling);
                }

                findings.Add(
                    Severity.Note,
                    idOf(original),
                    $"copied for {GoText.Quote(spelling)}, because names are case-sensitive in K8sConsul; change or delete both together");
                yield return StateRecord.Of(record.Type, copy);
            }
        }
    }

    /// <summary>No two intentions may have the same ID.</summary>
    private static void RenewId(Fields intention, string field, string spelling)
    {
        if (intention.Has(field))
        {
            intention[field] = ItemId.UuidOf($"{intention.Text(field)}\0{spelling}");
        }
    }
}
