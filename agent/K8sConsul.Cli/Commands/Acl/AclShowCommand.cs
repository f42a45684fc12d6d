using K8sConsul.Cli.GoFlags;
using K8sConsul.Cli.Output;

namespace K8sConsul.Cli.Commands.Acl;

/// <summary>A command that prints the objects it has read or written, in the format that <c>-format</c> names.</summary>
internal abstract class AclShowCommand<T> : AclCommand<T>
    where T : class
{
    private readonly FormatFlag _format;
    private readonly Flag<bool>? _meta;

    /// <param name="terminal">Receives the output.</param>
    /// <param name="kind">The kind of the printed objects.</param>
    /// <param name="hasMeta">Whether this command has the flag <c>-meta</c>.</param>
    /// <param name="flags">The HTTP flags of this command.</param>
    protected AclShowCommand(
        Terminal terminal, AclKind<T> kind, bool hasMeta = true, ClientFlagSets flags = ClientFlagSets.Server | ClientFlagSets.Namespace)
        : base(terminal, kind, flags)
    {
        _format = new FormatFlag(Flags);
        _meta = hasMeta ? Flags.Bool("meta", "Also show the content hash and the Raft indexes.") : null;
    }

    protected bool WithMeta => _meta?.Value == true;

    protected bool IsJson => _format.IsJson;

    /// <summary>Checks the format first: if a new token could not be printed, its secret would be lost.</summary>
    protected sealed override int Check()
    {
        return _format.Mistake is { } mistake ? Fail(mistake) : CheckFlags();
    }

    protected virtual int CheckFlags() => ExitCode.Success;

    /// <summary>Prints the object. Always returns true, so that it can be the last step of <c>TryAct</c>.</summary>
    protected bool Show(T value)
    {
        Terminal.Print(IsJson ? GoJsonText.Of(value, Kind.Json) : Kind.Describe(value, WithMeta), IsJson);
        return true;
    }
}
