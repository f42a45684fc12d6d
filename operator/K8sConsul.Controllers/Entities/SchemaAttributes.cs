namespace K8sConsul.Entities;

// What the CRDs say beside the types, their initial values (the defaults) and their comments (the descriptions).
// operator/K8sConsul.Crds makes crds/*.yaml of it.

[AttributeUsage(AttributeTargets.Class)]
public sealed class CustomResourceAttribute(string plural, string singular) : Attribute
{
    public string Plural { get; } = plural;

    public string Singular { get; } = singular;

    public string[] ShortNames { get; init; } = [];

    /// <summary>Whether `kubectl scale` works: spec.servers.replicas, status.replicas and status.selector.</summary>
    public bool HasScale { get; init; }
}

/// <summary>A column of `kubectl get`.</summary>
[AttributeUsage(AttributeTargets.Class, AllowMultiple = true)]
public sealed class PrinterColumnAttribute(string name, string type, string jsonPath, string description) : Attribute
{
    public string Name { get; } = name;

    public string Type { get; } = type;

    public string JsonPath { get; } = jsonPath;

    public string Description { get; } = description;

    /// <summary>Above 0: only with `-o wide`.</summary>
    public int Priority { get; init; }
}

/// <summary>A rule in the Common Expression Language that the API server checks at each change (Kubernetes 1.25 and later).</summary>
[AttributeUsage(AttributeTargets.Class, AllowMultiple = true)]
public sealed class RuleAttribute(string expression, string message) : Attribute
{
    public string Expression { get; } = expression;

    public string Message { get; } = message;
}

[AttributeUsage(AttributeTargets.Property)]
public sealed class OneOfAttribute(params string[] values) : Attribute
{
    public string[] Values { get; } = values;
}

[AttributeUsage(AttributeTargets.Property)]
public sealed class BetweenAttribute(int lowest, int highest) : Attribute
{
    public int Lowest { get; } = lowest;

    public int Highest { get; } = highest;
}

[AttributeUsage(AttributeTargets.Property)]
public sealed class LengthAttribute(int shortest, int longest) : Attribute
{
    public int Shortest { get; } = shortest;

    public int Longest { get; } = longest;
}

/// <summary>The most entries of a list or a map. The API server needs it to bound the cost of a rule.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class AtMostAttribute(int count) : Attribute
{
    public int Count { get; } = count;
}

[AttributeUsage(AttributeTargets.Property)]
public sealed class PatternAttribute(string expression) : Attribute
{
    public string Expression { get; } = expression;
}

[AttributeUsage(AttributeTargets.Property)]
public sealed class RequiredAttribute : Attribute;

/// <summary>The entries of a list are known by this field, so that two writers can each own some of them.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class MapKeyAttribute(string field) : Attribute
{
    public string Field { get; } = field;
}
