using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Tests.Support;

namespace K8sConsul.Controllers.Tests;

public sealed class UnreadableObjectTests
{
    private const string Pods = "api/v1/namespaces/default/pods";

    [Fact]
    public async Task Metadata_that_cannot_be_decoded_is_an_error_of_its_object()
    {
        using var server = new ScriptedCollection();
        using KubeApi api = server.Connect();
        server.Items = ["""{"metadata": {"name": "bad", "generation": "x", "uid": "u"}}""", """{"metadata": {"name": "good"}}"""];

        ResourceList<V1Pod> list = await api.ListWithUnreadableAsync(KubeResources.Pods, "default", Selection.All, default);

        V1Pod stub = Assert.Single(list.Unreadable).Stub;
        Assert.Equal(("good", "bad", "u"), (Assert.Single(list.Items).Name(), stub.Name(), stub.Uid()));
    }

    [Fact]
    public async Task An_item_without_metadata_fails_the_list_because_it_could_be_any_object()
    {
        using var server = new ScriptedCollection { Items = ["null"] };
        using KubeApi api = server.Connect();

        await Assert.ThrowsAsync<InvalidDataException>(() => api.ListWithUnreadableAsync(KubeResources.Pods, "a", Selection.All, default));
    }

    [Theory]
    [InlineData("""{"tolerations": [{"value": true}]}""", "spec.tolerations[0].value")]
    [InlineData("""{"priority": 99999999999}""", "spec.priority")]
    [InlineData("""{"affinity": []}""", "spec.affinity")]
    public async Task A_value_of_the_wrong_type_is_an_error_of_its_object(string spec, string field)
    {
        await using FakeApiServer server = await FakeApiServer.StartAsync();
        using KubeApi api = server.Connect("test");
        server.Store.Handle("POST", Pods, $$"""{"metadata": {"name": "bad", "managedFields": [{"manager": "a"}]}, "spec": {{spec}} }""");
        server.Store.Handle("POST", Pods, """{"metadata": {"name": "good"}}""");

        ResourceList<V1Pod> list = await api.ListWithUnreadableAsync(KubeResources.Pods, "default", Selection.All, default);
        Assert.Equal("good", Assert.Single(list.Items).Metadata.Name);
        Assert.StartsWith(field + ": ", Assert.Single(list.Unreadable).Error);
        await Assert.ThrowsAsync<InvalidDataException>(() => api.ListAsync(KubeResources.Pods, "default", Selection.All, default));

        List<WatchEvent<V1Pod>> events =
            await api.WatchAsync(KubeResources.Pods, "default", Selection.All, "0", Eventually.Timeout, default).Take(3).ToListAsync();
        Assert.Equal(WatchEventType.Opened, events[0].Type);
        Assert.Equal(
            [("bad", true), ("good", false)], events[1..].Select(change => (change.Object.Metadata.Name, change.Error is not null)));
    }
}
