using System.Diagnostics.CodeAnalysis;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands.Acl;

/// <summary>A command about one kind of ACL object: first it checks its flags, then it sends requests.</summary>
internal abstract class AclCommand<T>(Terminal terminal, AclKind<T> kind, ClientFlagSets flags = ClientFlagSets.Server | ClientFlagSets.Namespace)
    : ClientCommand(terminal, flags)
    where T : class
{
    protected AclKind<T> Kind { get; } = kind;

    protected override ArgumentUse ArgumentUse => ArgumentUse.Ignored;

    protected sealed override int Execute(IReadOnlyList<string> arguments)
    {
        int mistake = Check();
        if (mistake != ExitCode.Success)
        {
            return mistake;
        }

        using ConsulClient? client = TryConnect();
        return client is not null && TryAct(client) ? ExitCode.Success : ExitCode.Failure;
    }

    /// <summary>Checks the flags before any request, and prints what is wrong.</summary>
    protected virtual int Check() => ExitCode.Success;

    /// <summary>Sends the requests and prints the result, or why it failed.</summary>
    protected abstract bool TryAct(ConsulClient client);

    /// <summary>Prints an error when the API has no such object.</summary>
    /// <param name="value">Null when it does not exist.</param>
    /// <param name="key">What it was looked up by, such as <c>name "a"</c>.</param>
    protected bool IsFound([NotNullWhen(true)] T? value, string key)
    {
        if (value is null)
        {
            Terminal.Error($"{Kind.Title} not found with {key}");
        }

        return value is not null;
    }

    /// <summary>Grants what the flags name; prints an error when one of the given IDs does not exist.</summary>
    protected bool TryGrant(ConsulClient client, GrantFlags flags, IAclGrantee grantee, Grants kept)
    {
        bool isGranted = flags.TryGrant(client, grantee, kept, out string error);
        if (!isGranted)
        {
            Terminal.Error(error);
        }

        return isGranted;
    }

    /// <summary>The full ID; null when there is none, after printing why.</summary>
    protected string? FindId(ConsulClient client, string id, string name = "")
    {
        string? found = id.Length > 0
            ? AclLookup.ById(client, Kind, id, out string error, Http.Query)
            : AclLookup.ByName(client, Kind, name, out error, Http.Query);
        if (found is null)
        {
            Terminal.Error($"Error determining {Kind.Noun} ID: {error}");
        }

        return found;
    }
}
