using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands.Acl.Tokens;

internal sealed class TokenListCommand(Terminal terminal) : AclListCommand<AclToken>(terminal, TokenKind.Instance)
{
    protected override string UsageText => """
        Usage: consul acl token list [options]

          Lists all tokens. Their secrets are shown to a caller with acl:write.

              $ consul acl token list

        """;
}
