using System.Diagnostics.CodeAnalysis;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;

namespace K8sConsul.Cli.Commands.Config;

/// <summary>A command for config entries or intentions. Its first failure ends it with a message.</summary>
internal abstract class MeshCommand(Terminal terminal, ClientFlagSets flags) : ClientCommand(terminal, flags)
{
    protected virtual int FailureCode => ExitCode.Failure;

    protected static void Require([DoesNotReturnIf(false)] bool condition, string error)
    {
        if (!condition)
        {
            throw new CommandFailedException(error);
        }
    }

    /// <param name="context">Printed before the reason if the request or the decoding fails.</param>
    protected static T Attempt<T>(string context, Func<T> action)
    {
        try
        {
            return action();
        }
        catch (Exception failure) when (failure is ConsulException or MeshFormatException)
        {
            throw new CommandFailedException($"{context}: {failure.Message}");
        }
    }

    protected T Send<T>(ConsulClient client, ConsulRequest<T> request, string context) =>
        Attempt(context, () => Receive(client, request));

    protected abstract int Execute(ConsulClient client, IReadOnlyList<string> arguments);

    protected sealed override int Execute(IReadOnlyList<string> arguments)
    {
        using ConsulClient? client = TryConnect();
        try
        {
            return client is null ? FailureCode : Execute(client, arguments);
        }
        catch (CommandFailedException failure)
        {
            Terminal.Error(failure.Message);
            return FailureCode;
        }
    }

    /// <param name="path">A file, or <c>-</c> for the standard input.</param>
    protected byte[] Load(string path) =>
        DataArgument.TryLoad(path == "-" ? path : "@" + path, Terminal, out string error)
        ?? throw new CommandFailedException("Failed to load data: " + error);

    protected int Print(params IEnumerable<string> lines)
    {
        foreach (string line in lines)
        {
            Terminal.PrintLine(line);
        }

        return ExitCode.Success;
    }
}
