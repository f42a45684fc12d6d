using System.Globalization;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Client;
using K8sConsul.Server.Joining;

namespace K8sConsul.Cli.Commands.Cluster;

internal sealed class JoinTokenListCommand : ClientCommand
{
    public JoinTokenListCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Client)
    {
        AddFormatFlag();
    }

    protected override string UsageText => """
        Usage: consul cluster token list [options]

          Lists the join tokens, without their secrets. A token is listed until a day
          after it has expired. This needs acl:read.

              $ consul cluster token list
        """;

    protected override bool CanBeFiltered => false;

    public static string TextOf(DateTimeOffset time) => string.Create(CultureInfo.InvariantCulture, $"{time.UtcDateTime:s}Z");

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (HasTooMany(arguments, 0))
        {
            return ExitCode.Failure;
        }

        using ConsulClient? client = TryConnect();
        if (client is null || !TrySend(client, JoinApi.ListTokens(), "Error listing the join tokens", out JoinTokenInfo[] tokens))
        {
            return ExitCode.Failure;
        }

        if (WantsJson)
        {
            return PrintJson(tokens, JoinJson.Default.JoinTokenInfoArray);
        }

        if (tokens.Length == 0)
        {
            Terminal.Error("There are no join tokens.");
            return ExitCode.Success;
        }

        Terminal.Print(Columns.Format([["ID", "Role", "State", "Uses", "Expires", "Names", "Description"], .. tokens.Select(RowOf)]));
        return ExitCode.Success;
    }

    private string[] RowOf(JoinTokenInfo token)
    {
        string uses = token.MaxUses == 0
            ? token.Uses.ToString(CultureInfo.InvariantCulture)
            : string.Create(CultureInfo.InvariantCulture, $"{token.Uses} of {token.MaxUses}");
        string names = token.Replace.Length > 0 ? $"replaces {token.Replace}" : $"{token.Prefix}*";
        return [token.Id, token.Role, StateOf(token), uses, TextOf(token.ExpirationTime), names, Cell.Whole(token.Description)];
    }

    private string StateOf(JoinTokenInfo token)
    {
        if (token.MaxUses > 0 && token.Uses >= token.MaxUses)
        {
            return "spent";
        }

        return token.ExpirationTime <= Terminal.Clock.GetUtcNow() ? "expired" : "valid";
    }
}
