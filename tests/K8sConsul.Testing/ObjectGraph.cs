using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace K8sConsul.Testing;

/// <summary>
/// A set of objects that were reached by reflection. It measures memory without the product's own estimates, and without the heap's
/// counters, which include the objects of other tests.
/// </summary>
/// <remarks>It misses what only a delegate, a timer or a static field refers to.</remarks>
public sealed class ObjectGraph
{
    private const BindingFlags Declared = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
    private const int HeaderBytes = 16;

    private static readonly ConcurrentDictionary<Type, Layout> _layouts = new();

    private readonly HashSet<object> _objects = new(ReferenceEqualityComparer.Instance);
    private readonly ObjectGraph? _shared;

    private ObjectGraph(ObjectGraph? shared) => _shared = shared;

    public static ObjectGraph Empty { get; } = new(shared: null);

    /// <summary>The size of the objects that the last <see cref="With"/> has added.</summary>
    public long AddedBytes { get; private set; }

    public static IEnumerable<object?> StaticsOf(Assembly assembly) => assembly.GetTypes()
        .Where(type => !type.ContainsGenericParameters)
        .SelectMany(type => type.GetFields(Declared | BindingFlags.Static))
        .Where(field => !field.FieldType.IsValueType)
        .Select(field => field.GetValue(null));

    /// <summary>Returns a graph that also has everything that the roots refer to. It stops once it exceeds the maximum.</summary>
    public ObjectGraph With(IEnumerable<object?> roots, long bytesMax = long.MaxValue)
    {
        var graph = new ObjectGraph(this);
        var pending = new Stack<object?>(roots);
        while (graph.AddedBytes <= bytesMax && pending.TryPop(out object? next))
        {
            if (next is not null && !LeadsToRuntime(next) && !Contains(next) && graph._objects.Add(next))
            {
                graph.AddedBytes += SizeOf(next);
                if (graph.AddedBytes <= bytesMax)
                {
                    PushReferences(next, pending);
                }
            }
        }

        return graph;
    }

    private bool Contains(object value) => _objects.Contains(value) || _shared?.Contains(value) == true;

    /// <summary>These refer to lists that the whole process shares, and so to the objects of other tests.</summary>
    private static bool LeadsToRuntime(object value) =>
        value is Delegate or MemberInfo or ExecutionContext or SynchronizationContext or Thread or ITimer or SafeHandle;

    private static long SizeOf(object value)
    {
        long bytes = value switch
        {
            string text => sizeof(int) + (sizeof(char) * (text.Length + 1L)),
            Array array => sizeof(long) + (array.LongLength * RuntimeHelpers.SizeOf(array.GetType().GetElementType()!.TypeHandle)),
            _ => Math.Max(LayoutOf(value.GetType()).FieldBytes, sizeof(long)),
        };
        return HeaderBytes + ((bytes + 7) & ~7L);
    }

    private static void PushReferences(object value, Stack<object?> pending)
    {
        if (value is not Array array)
        {
            foreach (FieldInfo field in LayoutOf(value.GetType()).References)
            {
                Push(field.GetValue(value), field.FieldType, pending);
            }
        }
        else if (array.GetType().GetElementType() is { } element && MayRefer(element))
        {
            foreach (object? item in array)
            {
                Push(item, element, pending);
            }
        }
    }

    /// <summary>A struct is part of the object that holds it, so only its references count.</summary>
    private static void Push(object? value, Type declared, Stack<object?> pending)
    {
        if (value is not null && declared.IsValueType)
        {
            PushReferences(value, pending);
        }
        else if (value is not null)
        {
            pending.Push(value);
        }
    }

    private static bool MayRefer(Type type) =>
        !type.IsPrimitive && !type.IsPointer && (!type.IsValueType || LayoutOf(type).References.Length > 0);

    private static Layout LayoutOf(Type type) => _layouts.GetOrAdd(type, static type =>
    {
        List<FieldInfo> fields = [];
        for (Type? level = type; level is not null; level = level.BaseType)
        {
            fields.AddRange(level.GetFields(Declared | BindingFlags.Instance));
        }

        return new Layout(
            fields.Sum(field => RuntimeHelpers.SizeOf(field.FieldType.TypeHandle)), [.. fields.Where(field => MayRefer(field.FieldType))]);
    });

    private sealed record Layout(int FieldBytes, FieldInfo[] References);
}
