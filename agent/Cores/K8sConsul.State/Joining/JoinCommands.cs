using K8sConsul.Mesh;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Transactions;

namespace K8sConsul.State.Joining;

/// <summary>Stores a new join token.</summary>
[StoredRecord]
[Since(FormatVersion.Release25)]
public sealed partial record JoinTokenCommand([property: Field(IsMandatory = true)] JoinTokenRecord Token) : ChangeCommand
{
    public override CommandType Type => CommandType.JoinToken;

    internal override CommandResult ApplyTo(StateTransaction transaction) => CommandResult.Of(transaction.JoinTokenAdd(Token));
}

/// <summary>Checks a name, counts the use of a join token and stores an ACL token at once, so that only one of two rivals wins.</summary>
/// <param name="AgentToken">Stored only for <see cref="JoinOutcome.Enrolled"/>.</param>
[StoredRecord]
[Since(FormatVersion.Release25)]
public sealed partial record EnrolCommand(
    [property: Field(IsMandatory = true)] JoinApplication Application,
    [property: Field(IsMandatory = true)] TokenRecord AgentToken) : ChangeCommand
{
    public override CommandType Type => CommandType.Enrolment;

    internal override CommandResult ApplyTo(StateTransaction transaction) => CommandResult.Of(transaction.Enrol(Application, AgentToken));
}

/// <summary>Deletes join tokens, and enrolments with their ACL tokens. Unknown ones are no error.</summary>
/// <param name="UnchangedSince">An enrolment that has changed after this index stays. Zero for no condition.</param>
[StoredRecord]
[Since(FormatVersion.Release25)]
public sealed partial record JoinDeleteCommand(
    [property: Field("TokenIDs")] IReadOnlyList<string> TokenIds, IReadOnlyList<string> Nodes, ulong UnchangedSince) : ChangeCommand
{
    public override CommandType Type => CommandType.JoinDelete;

    internal override CommandResult ApplyTo(StateTransaction transaction)
    {
        foreach (string id in TokenIds)
        {
            transaction.JoinTokenDelete(id);
        }

        foreach (string node in Nodes)
        {
            transaction.EnrolmentDelete(node, UnchangedSince);
        }

        return CommandResult.Done;
    }
}
