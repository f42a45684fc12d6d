using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Commands.Acl;

/// <summary>Prints all objects of a kind.</summary>
internal abstract class AclListCommand<T>(Terminal terminal, AclKind<T> kind) : AclShowCommand<T>(terminal, kind)
    where T : class
{
    protected virtual ConsulRequest<List<T>> Request => Kind.List(Http.Query);

    protected sealed override bool TryAct(ConsulClient client)
    {
        if (!TrySend(client, Request, $"Failed to retrieve the {Kind.Noun} list", out List<T> all))
        {
            return false;
        }

        string text = IsJson ? GoJsonText.Of(all, Kind.ListJson) : Kind.DescribeList(all, WithMeta);
        if (text.Length > 0)
        {
            Terminal.Print(text, IsJson);
        }

        return true;
    }
}
