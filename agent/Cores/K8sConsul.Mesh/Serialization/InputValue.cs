using System.Collections.ObjectModel;
using System.Globalization;
using System.Numerics;
using System.Text;
using K8sConsul.Go;

namespace K8sConsul.Mesh.Serialization;

/// <summary>
/// A node of a tree that is being decoded. Conversions are as lenient as Consul's: scalars convert to each other, a single value is a list
/// of one, and a list of blocks is one map. A failed conversion records an error and returns an empty value.
/// </summary>
public readonly struct InputValue
{
    private readonly object? _value;
    private readonly string _prefix;
    private readonly string _name;
    private readonly DecodeErrors _errors;

    internal InputValue(object? value, string name, DecodeErrors errors, string prefix = "")
    {
        _value = value;
        _prefix = prefix;
        _name = name;
        _errors = errors;
    }

    public InputValue? Optional => _value is null ? null : this;

    /// <summary>Only errors and nested values need it.</summary>
    private string Path => _prefix + _name;

    private string GoType => _value switch
    {
        string => "string",
        bool => "bool",
        long or ulong or double => "float64",
        IReadOnlyDictionary<string, object?> => "map[string]interface {}",
        _ => "[]interface {}",
    };

    public object? AsObject() => _value;

    public string AsString() => Scalar("string");

    public bool AsBoolean() => Scalar("bool") switch
    {
        "1" or "t" or "T" or "true" or "True" or "TRUE" => true,
        "" or "0" or "f" or "F" or "false" or "False" or "FALSE" => false,
        var text => Unparsable<bool>("bool", text),
    };

    public int AsInt32()
    {
        // Consul stores wider integers, and a snapshot must not fail to load because of one.
        return _errors.IsStrict ? Number<int>("int") : int.CreateSaturating(AsInt64());
    }

    public long AsInt64() => _value is long number ? number : Number<long>("int");

    public ulong AsUInt64() => _value is long number and >= 0 ? (ulong)number : Number<ulong>("uint");

    public double AsDouble() => Number<double>("float");

    public TimeSpan AsTimeSpan()
    {
        // Rounding Go's longest duration up to whole ticks would overflow when it is encoded again.
        const long TicksMax = long.MaxValue / TimeSpan.NanosecondsPerTick;
        GoDuration duration;
        if (_value is not string { Length: > 0 } text)
        {
            duration = new GoDuration(AsInt64());
        }
        else if (!GoDuration.TryParse(text, out duration, out string error))
        {
            _errors.BadValue($"error decoding '{Path}': {error}");
        }

        return TimeSpan.FromTicks(Math.Clamp(duration.ToTimeSpan().Ticks, -TicksMax, TicksMax));
    }

    public DateTimeOffset AsDateTimeOffset()
    {
        if (_value is byte[] bytes && GoTimestamp.TryDecode(bytes, out DateTimeOffset stored))
        {
            return stored;
        }

        string text = Scalar("time.Time");
        return GoTimestamp.TryDecode(_value as byte[] ?? Encoding.UTF8.GetBytes(text), out DateTimeOffset time)
            || GoTimestamp.TryParse(text, out time)
            || text.Length == 0
                ? time
                : Unparsable<DateTimeOffset>("time", text);
    }

    public T AsRecord<T>()
        where T : IMeshRecord<T> => Record().Decode<T>();

    public IReadOnlyList<T> AsList<T>(Func<InputValue, T> decode)
    {
        if (_value is null)
        {
            return [];
        }

        IReadOnlyList<object?> items = _value as IReadOnlyList<object?> ?? [_value];
        var list = new T[items.Count];
        for (int i = 0; i < list.Length; i++)
        {
            list[i] = decode(new InputValue(items[i], $"{_prefix}{_name}[{i}]", _errors));
        }

        return list;
    }

    public IReadOnlyDictionary<string, T> AsMap<T>(Func<InputValue, T> decode)
    {
        if (_value is null)
        {
            return ReadOnlyDictionary<string, T>.Empty;
        }

        // Sorted, so that every server visits the members in the same order. Paths repeat the key, so its share is bounded.
        const int ShownKeyLengthMax = 128;
        var map = new SortedDictionary<string, T>(StringComparer.Ordinal);
        foreach ((string key, object? value) in Members())
        {
            map[key] = decode(new InputValue(value, $"{Path}[{key.AsSpan(0, Math.Min(key.Length, ShownKeyLengthMax))}]", _errors));
        }

        return map;
    }

    internal InputRecord Record() => new(Members(), Path, _errors);

    private IEnumerable<KeyValuePair<string, object?>> Members()
    {
        switch (_value)
        {
            case null:
                return [];
            case IReadOnlyDictionary<string, object?> map:
                return map;
            case IReadOnlyList<object?> blocks when blocks.All(static block => block is IReadOnlyDictionary<string, object?>):
                return blocks.SelectMany(static block => (IReadOnlyDictionary<string, object?>)block!);
            default:
                _errors.BadValue($"'{Path}' expected a map, got '{GoType}'");
                return [];
        }
    }

    private string Scalar(string expected)
    {
        string? text = _value switch
        {
            null => string.Empty,
            string value => value,
            byte[] bytes => Encoding.UTF8.GetString(bytes),
            bool flag => flag ? "1" : "0",
            IFormattable number => number.ToString(format: null, CultureInfo.InvariantCulture),
            _ => null,
        };
        if (text is null)
        {
            _errors.BadValue($"'{Path}' expected type '{expected}', got unconvertible type '{GoType}'");
        }

        return text ?? string.Empty;
    }

    private T Number<T>(string expected)
        where T : struct, INumber<T>
    {
        string text = Scalar(expected);
        return text.Length == 0 ? T.Zero
            : T.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out T number) && T.IsFinite(number) ? number
            : Unparsable<T>(expected, text);
    }

    private T Unparsable<T>(string expected, string text)
        where T : struct
    {
        _errors.BadValue($"cannot parse '{Path}' as {expected}: {GoText.Quote(text)} is invalid or out of range");
        return default;
    }
}
