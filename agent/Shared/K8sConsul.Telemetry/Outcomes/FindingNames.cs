namespace K8sConsul.Outcomes;

/// <summary>The names of findings. Each failing job gives a finding with the name of its kind; these are the others.</summary>
public static class FindingNames
{
    /// <summary>A job of a later release fails. The subject is its name.</summary>
    public const string OtherJob = "other-job";

    /// <summary>A part that should report does not.</summary>
    public const string Silent = "silent";

    /// <summary>An agent's clock differs from that of most agents.</summary>
    public const string Clock = "clock";

    /// <summary>A part of an earlier release, or a proxy that has not started. It never degrades.</summary>
    public const string NotReporting = "not-reporting";

    /// <summary>It never degrades.</summary>
    public const string DeniedCalls = "denied-calls";

    /// <summary>It never degrades.</summary>
    public const string ApplicationErrors = "application-errors";

    /// <summary>It never degrades.</summary>
    public const string LimitedCalls = "rate-limited-calls";

    /// <summary>A config entry has a rule that does not do what it says. It never degrades.</summary>
    public const string RuleWarning = "rule-warning";

    /// <summary>An instance has neither an agent nor a check, unlike others of its service. It never degrades.</summary>
    public const string UncheckedInstance = "unchecked-instance";

    /// <summary>Causes come before their effects.</summary>
    public static readonly IReadOnlyList<string> All =
    [
        Clock, .. JobKinds.All.Select(static kind => kind.Name), OtherJob, Silent, RuleWarning, ApplicationErrors, DeniedCalls,
        LimitedCalls, NotReporting, UncheckedInstance,
    ];

    /// <summary>The position in <see cref="All"/>. The names of later releases come last.</summary>
    public static int RankOf(string name) => All.TakeWhile(known => !string.Equals(known, name, StringComparison.Ordinal)).Count();
}
