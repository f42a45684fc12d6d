using K8sConsul.State.Acl;
using K8sConsul.State.Joining;
using K8sConsul.State.Records;

namespace K8sConsul.State.Transactions;

internal sealed partial class StateTransaction
{
    /// <returns>Why the token is refused, or null.</returns>
    public string? JoinTokenAdd(JoinTokenRecord token)
    {
        // Replacing a token would give it its uses back.
        if (Get(Schema.JoinTokens, new(token.Id)) is not null)
        {
            return "a join token with this ID exists";
        }

        if (CountOf(Schema.JoinTokens) >= JoinTokenRules.TokensMax)
        {
            return $"there are {JoinTokenRules.TokensMax} join tokens already. Delete some, or use one token for several machines";
        }

        Set(Schema.JoinTokens, token with { CreateIndex = _index, ModifyIndex = _index });
        Touch(Schema.JoinTokens);
        return null;
    }

    public void JoinTokenDelete(string id)
    {
        if (Remove(Schema.JoinTokens, new(id)) is not null)
        {
            Touch(Schema.JoinTokens);
        }
    }

    public JoinVerdict JudgeJoin(JoinApplication application)
    {
        string node = application.Node;
        EnrolmentRecord? enrolment = Get(Schema.Enrolments, new(node));
        var holder = new NameHolder(
            enrolment,
            HasAclToken: enrolment is not null && Get(Schema.Tokens, new(enrolment.AccessorId)) is not null,
            IsInCatalog: Node(node) is not null,
            Check(node, CheckRecord.SerfHealthId)?.Status);

        return EnrolmentRule.Decide(
            IsOfOwner(application) ? application : application with { OwnerAccessorId = string.Empty },
            Get(Schema.JoinTokens, new(application.JoinTokenId)),
            holder);
    }

    /// <returns>Why the machine is refused, or null. A refusal has changed nothing.</returns>
    public string? Enrol(JoinApplication application, TokenRecord agentToken)
    {
        JoinVerdict verdict = JudgeJoin(application);
        if (verdict.Outcome is JoinOutcome.Refused or JoinOutcome.Repeated)
        {
            return verdict.Reason;
        }

        JoinTokenRecord token = Get(Schema.JoinTokens, new(application.JoinTokenId))!;
        EnrolmentRecord? former = Get(Schema.Enrolments, new(application.Node));
        EnrolmentRecord? kept = verdict.Outcome == JoinOutcome.Renewed ? former : null;

        // A machine that was a member for good does not become a transient one by joining again with a reusable token.
        bool wasPermanent = kept is null ? IsOfOwner(application) : !kept.IsTransient;
        if (kept is null)
        {
            if (AclKind.Of(agentToken).StoreIn(this, agentToken) is { } refused)
            {
                return refused;
            }

            EnrolmentDelete(application.Node, unchangedSince: 0);
        }

        Set(Schema.Enrolments, new EnrolmentRecord
        {
            Node = application.Node,
            AccessorId = kept?.AccessorId ?? agentToken.AccessorId,
            JoinTokenId = token.Id,
            AttemptHash = application.AttemptHash,
            IsTransient = token.IsReusable && !wasPermanent,
            HasJoined = kept is { HasJoined: true },
            CreateIndex = kept?.CreateIndex ?? _index,
            ModifyIndex = _index,
        });
        Touch(Schema.Enrolments);
        Set(Schema.JoinTokens, token with { Uses = token.Uses == int.MaxValue ? token.Uses : token.Uses + 1, ModifyIndex = _index });
        Touch(Schema.JoinTokens);
        return null;
    }

    /// <param name="unchangedSince">See <see cref="JoinDeleteCommand.UnchangedSince"/>.</param>
    public void EnrolmentDelete(string node, ulong unchangedSince)
    {
        if (Get(Schema.Enrolments, new(node)) is { } enrolment && (unchangedSince == 0 || enrolment.ModifyIndex <= unchangedSince))
        {
            Remove(Schema.Enrolments, new(node));
            Touch(Schema.Enrolments);
            AclDelete(Schema.Tokens, enrolment.AccessorId);
        }
    }

    /// <summary>The ACL token that the leader has seen may have been deleted since.</summary>
    private bool IsOfOwner(JoinApplication application) => Get(Schema.Tokens, new(application.OwnerAccessorId)) is not null;

    /// <summary>Enrolments exist only from format version 12 on, so this makes no replica of an older release differ.</summary>
    private void NoteJoined(CheckRecord check)
    {
        if (check is { CheckId: CheckRecord.SerfHealthId, Status: CheckStatus.Passing }
            && Get(Schema.Enrolments, new(check.Node)) is { HasJoined: false } enrolment)
        {
            Set(Schema.Enrolments, enrolment with { HasJoined = true, ModifyIndex = _index });
            Touch(Schema.Enrolments);
        }
    }
}
