using K8sConsul.TemplateRunner.Secrets;

namespace K8sConsul.TemplateRunner.Tests.Secrets;

public sealed class KvMountTests
{
    [Theory]
    [InlineData("kv/", "", "kv/a", "kv/data/a", "kv/metadata/a")]
    [InlineData("kv/", "", "kv", "kv/data/", "kv/metadata/")]
    [InlineData("kv/", "", "kv/database", "kv/data/database", "kv/metadata/database")]
    [InlineData("kv/", "", "kv/data/a", "kv/data/a", "kv/metadata/data/a")]
    [InlineData("kv/", "", "kv/metadata/a", "kv/metadata/a", "kv/metadata/a")]
    [InlineData("kv/", "", "kv/metadata", "kv/data/metadata", "kv/metadata")]
    [InlineData("a/b/", "", "a/b/c", "a/b/data/c", "a/b/metadata/c")]
    [InlineData("team/kv/", "team", "kv/a", "kv/data/a", "kv/metadata/a")]
    [InlineData("team/", "team", "team/a", "team/data/a", "team/metadata/a")]
    public void The_section_is_inserted_unless_it_is_there(
        string mountPath, string clientNamespace, string path, string secret, string list)
    {
        var mount = KvMount.Of(mountPath, clientNamespace);
        Assert.Equal((secret, list), (mount.PathOfSecret(path), mount.PathOfList(path)));
    }
}
