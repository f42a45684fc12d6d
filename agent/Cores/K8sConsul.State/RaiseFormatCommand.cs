using K8sConsul.Mesh;
using K8sConsul.State.Records;
using K8sConsul.State.Transactions;

namespace K8sConsul.State.Commands;

/// <summary>Changes no record. It only marks its format version as used, so that later entries are applied by that version.</summary>
[StoredRecord]
[Since(FormatVersion.Release24)]
public sealed partial record RaiseFormatCommand : ChangeCommand
{
    /// <summary>It marks version 12 instead of 11.</summary>
    [Since(FormatVersion.Release25)]
    public bool IsRelease25 { get; init; }

    public override CommandType Type => CommandType.RaiseFormat;

    internal override CommandResult ApplyTo(StateTransaction transaction) => CommandResult.Done;
}
