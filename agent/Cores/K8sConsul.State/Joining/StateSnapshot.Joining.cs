using K8sConsul.State.Joining;
using K8sConsul.State.Radix;
using K8sConsul.State.Transactions;
using K8sConsul.State.Watching;

namespace K8sConsul.State;

/// <summary>Join tokens, and the machines that have used one.</summary>
public sealed partial class StateSnapshot
{
    public bool HasJoinTokens => _tables.Tree(Schema.JoinTokens).Count > 0;

    public JoinTokenRecord? JoinToken(string id) => _tables.Get(Schema.JoinTokens, new(id));

    public (ulong Index, RadixRange<JoinTokenRecord> Tokens) JoinTokens(WatchSet? watches = null) => All(Schema.JoinTokens, watches);

    /// <summary>Regardless of case.</summary>
    public EnrolmentRecord? Enrolment(string node) => _tables.Get(Schema.Enrolments, new(node));

    public RadixRange<EnrolmentRecord> Enrolments() => _tables.All(Schema.Enrolments);

    /// <summary>What an <see cref="EnrolCommand"/> would do on this state.</summary>
    public JoinVerdict JudgeJoin(JoinApplication application) => new StateTransaction(_tables).JudgeJoin(application);

    /// <summary>A restore drops all join tokens, because one in the snapshot may have been spent or deleted since.</summary>
    internal static Tables WithoutJoinTokens(Tables restored, ulong index)
    {
        if (restored.Tree(Schema.JoinTokens).Count == 0)
        {
            return restored;
        }

        var edits = new StateTransaction(restored);
        edits.Begin(index);
        foreach (JoinTokenRecord token in restored.All(Schema.JoinTokens))
        {
            edits.JoinTokenDelete(token.Id);
        }

        return edits.Commit();
    }
}
