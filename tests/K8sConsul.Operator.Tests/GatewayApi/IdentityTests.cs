using k8s.Models;

namespace K8sConsul.Operator.Tests.GatewayApi;

public sealed class IdentityTests
{
    private const string Identity = "k8sconsul.io/MeshIdentity";

    [Theory]
    [InlineData("", "edge-gateway--shop")]
    [InlineData("defaultNamespace: shop", "edge-gateway")]
    [InlineData("identities: [{namespace: shop, serviceAccount: edge-gateway, services: [edge]}]", "edge")]
    public void The_status_of_a_Gateway_has_its_name_in_the_mesh_while_it_is_in_one(string mesh, string expected)
    {
        var scene = new Scene();
        scene.Mesh(mesh);
        scene.Gateway.Status = scene.Status;
        V1Condition identity = Assert.Single(scene.Status.Conditions!, condition => condition.Type == Identity);
        Assert.Equal("True", identity.Status);
        Assert.Equal("in the mesh of consul/main, intentions must name this gateway as " + expected, identity.Message);

        scene.Mesh("namespaces: [bank]");
        Assert.DoesNotContain(scene.Status.Conditions!, condition => condition.Type == Identity);
    }
}
