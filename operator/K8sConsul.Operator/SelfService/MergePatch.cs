using System.Text.Json.Nodes;

namespace K8sConsul.Operator.SelfService;

internal static class MergePatch
{
    /// <summary>The JSON merge patch that turns one object into another. Their fields must not be objects themselves.</summary>
    /// <returns>An empty object if they are equal.</returns>
    public static JsonObject Between(JsonObject before, JsonObject after)
    {
        var patch = new JsonObject();
        IEnumerable<string> names = before.Concat(after).Select(field => field.Key);
        foreach (string name in names.Where(name => !JsonNode.DeepEquals(before[name], after[name])))
        {
            patch[name] = after[name]?.DeepClone();
        }

        return patch;
    }
}
