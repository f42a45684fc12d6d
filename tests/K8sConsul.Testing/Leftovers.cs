using System.Reflection;

namespace K8sConsul.Testing;

/// <summary>Counts what waits have left on a task or a token. The runtime has no public API for that.</summary>
public static class Leftovers
{
    public static int On(Task pending) => Read(typeof(Task), "m_continuationObject", pending) switch
    {
        null => 0,
        List<object?> list => list.ToArray().Count(static continuation => continuation is not null),
        _ => 1,
    };

    public static int On(CancellationTokenSource source)
    {
        if (Read(typeof(CancellationTokenSource), "_registrations", source) is not { } registrations)
        {
            return 0;
        }

        int count = 0;
        object? node = Read(registrations.GetType(), "Callbacks", registrations);
        while (node is not null)
        {
            count++;
            node = Read(node.GetType(), "Next", node);
        }

        return count;
    }

    private static object? Read(Type type, string name, object owner)
    {
        FieldInfo? field = type.GetField(name, BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);
        Assert.True(field is not null, $"this runtime has no field {type.Name}.{name}");
        return field.GetValue(owner);
    }
}
