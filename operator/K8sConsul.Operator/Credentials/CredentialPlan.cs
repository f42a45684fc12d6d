using System.Text;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Credentials;

/// <summary>What to do about one kind of credentials, as a list of actions. Making it calls nothing; only new keys are random.</summary>
/// <remarks>It shows each Secret as it will be after the actions so far, so one plan can create a CA and issue with it.</remarks>
internal sealed class CredentialPlan
{
    private readonly Dictionary<string, V1Secret?> _secrets;
    private readonly List<CredentialAction> _actions = [];

    private CredentialPlan(string name, ObservedCredentials seen, Workloads dependents)
    {
        _secrets = new Dictionary<string, V1Secret?>(seen.Secrets, StringComparer.Ordinal);
        Name = name;
        Seen = seen;
        Dependents = dependents;
    }

    /// <summary>A failure without a reason of its own is reported with this name and "Failed".</summary>
    public string Name { get; }

    public ObservedCredentials Seen { get; }

    public ClusterState State => Seen.State;

    public IReadOnlyList<CredentialAction> Actions => _actions;

    /// <summary>Why the plan ends early, or null. The actions up to there are still carried out.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>The workloads whose templates must not be written, and whose pods must not stop, after a failure.</summary>
    public Workloads Dependents { get; set; }

    /// <summary>The workloads that have to wait even without a failure.</summary>
    public Workloads Blocked { get; set; }

    /// <summary>The plan whose actions must have succeeded before these are carried out, or null.</summary>
    public CredentialPlan? Prerequisite { get; set; }

    public List<Problem> Refusals { get; } = [];

    public List<Problem> Warnings { get; } = [];

    public Wait? Waiting { get; set; }

    /// <summary>It waits for something that no watch reports.</summary>
    public bool IsPolling { get; set; }

    /// <summary>Its next step must see every agent that starts before this one has ended.</summary>
    public bool NeedsListedAgents { get; set; }

    /// <summary>It needs a response from every member, so a failure during a restart of pods is only a reason to wait.</summary>
    public bool NeedsAllMembers { get; set; }

    /// <summary>The plans for all kinds, in the order in which they are carried out.</summary>
    public static CredentialPlan[] AllOf(ObservedCredentials seen)
    {
        CredentialPlan secret = Make("AclSecret", seen, Workloads.Servers | seen.AllIfNew, AclCredentials.KeepSecret);
        return
        [
            secret,
            Make("Acl", seen, seen.AllIfNew, plan => AclCredentials.KeepTokens(plan, secret)),
            Make("Gossip", seen, seen.AllIfNew, GossipCredentials.Plan),
            Make("Tls", seen, seen.AllIfNew, TlsCredentials.Plan),
        ];
    }

    public void Add(CredentialAction action) => _actions.Add(action);

    public V1Secret? Secret(string name) =>
        Seen.Unread.TryGetValue(name, out KubeApiException? failure) ? throw failure : _secrets.GetValueOrDefault(name);

    /// <exception cref="ReconcileException">The Secret does not exist.</exception>
    public V1Secret RequiredSecret(string name) => Secret(name) ?? throw Secrets.Missing(name);

    /// <summary>A Secret that lives as long as the servers' volumes. The user may have created it in advance.</summary>
    public V1Secret? RetainedSecret(string name, string component)
    {
        V1Secret? secret = Secret(name);
        if (secret is not null && Ownership.IsOwned(secret, State.Layout.Name, component)
            && Ownership.RetentionPatch(secret.Metadata) is not null)
        {
            Add(new RetainSecret(name));
        }

        return secret;
    }

    public V1Secret CreateRetained(string name, string component, (string, string)[] entries) =>
        Create(State.Layout.OwnerlessMetadata(State.Layout.Namespace, name, component), entries);

    public V1Secret Create(V1ObjectMeta metadata, (string, string)[] entries)
    {
        var secret = new V1Secret { Metadata = metadata, Data = Secrets.Data(entries) };
        Add(new CreateSecret(secret));
        return Show(secret);
    }

    public void Apply(V1Secret secret) => Add(new ApplySecret(Show(secret)));

    /// <param name="entries">A null value removes an entry.</param>
    public V1Secret Update(V1Secret secret, (string Name, string? Value)[] entries)
    {
        Dictionary<string, byte[]> data = secret.Data?.ToDictionary(StringComparer.Ordinal) ?? [];
        foreach ((string name, string? value) in entries)
        {
            if (value is null)
            {
                data.Remove(name);
            }
            else
            {
                data[name] = Encoding.UTF8.GetBytes(value);
            }
        }

        Add(new UpdateSecret(secret.Metadata.Name, entries));
        return Show(secret with { Data = data });
    }

    private static CredentialPlan Make(string name, ObservedCredentials seen, Workloads dependents, Action<CredentialPlan> decide)
    {
        var plan = new CredentialPlan(name, seen, dependents);
        try
        {
            decide(plan);
        }
        catch (Exception failure)
        {
            // Users' Secrets can hold anything, and one kind of credentials must not stop the others.
            plan.Failure = failure;
        }

        return plan;
    }

    private V1Secret Show(V1Secret secret)
    {
        _secrets[secret.Metadata.Name] = secret;
        return secret;
    }
}
