using K8sConsul.Outside;
using K8sConsul.TemplateRunner.Data;
using K8sConsul.TemplateRunner.Dependencies;

namespace K8sConsul.TemplateRunner.Secrets;

/// <summary>The function <c>secrets</c>.</summary>
internal sealed class SecretListFetcher(VaultSource source, Dependency dependency) : VaultFetcher(source, dependency)
{
    protected override async Task<(VaultData Data, SecretStep Next)> GetAsync(CancellationToken cancellationToken)
    {
        string path = OutsideUrl.CleanPath(Dependency.Name);
        KvMount? mount = await FindKvMountAsync(path, cancellationToken).ConfigureAwait(false);
        IReadOnlyList<string> names =
            await Source.Session.Client.ListAsync(mount?.PathOfList(path) ?? path, cancellationToken).ConfigureAwait(false);
        return (new VaultListData([.. names.Order(StringComparer.Ordinal)]), Source.NewSchedule().Replace(lifetime: TimeSpan.Zero));
    }
}
