using K8sConsul.Template;

namespace K8sConsul.Addresses;

/// <summary>The functions of go-sockaddr, for one execution. Each one counts its work against the execution's step limit.</summary>
internal sealed class AddressFunctions(INetworkInterfaces interfaces)
{
    private const string PreferredSort = "type,size";
    private const int StepsPerAddress = 10;

    /// <summary>A selector may compile a regular expression, which takes about as long as this many steps.</summary>
    private const int StepsPerSelector = 2_000;

    /// <summary>The sort is quadratic. It is charged one step for this many pairs of addresses.</summary>
    private const int PairsPerStep = 128;

    /// <summary>The most that one sort of the machine's own addresses is charged, so that it succeeds however many there are.</summary>
    private const int MachineSortStepsMax = 250_000;

    // The operating system is asked once, however often a loop calls a function.
    private readonly Lazy<IReadOnlyList<InterfaceAddress>> _all = new(interfaces.Addresses);
    private readonly Lazy<string?> _defaultInterface = new(interfaces.DefaultInterface);

    /// <param name="call">The execution that calls the function.</param>
    /// <param name="arguments">All arguments; their types are already checked.</param>
    /// <param name="addresses">The last argument.</param>
    private delegate object ListBody(TemplateCall call, IReadOnlyList<object?> arguments, List<InterfaceAddress> addresses);

    public IReadOnlyList<InterfaceAddress> All => _all.Value;

    public TemplateFunctions CreateTable()
    {
        GoType[] text = [GoType.String];
        GoType[] twoTexts = [GoType.String, GoType.String];
        GoType[] number = [GoType.Int];
        return new TemplateFunctions()
            .Add("GetAllInterfaces", () => (object?)new AddressList(All))
            .Add("GetDefaultInterfaces", Source([], _ => new AddressList(Default())))
            .Add("GetPrivateInterfaces", Source([], _ => new AddressList(Reachable(special: true))))
            .Add("GetPublicInterfaces", Source([], _ => new AddressList(Reachable(special: false))))
            .Add("GetPrivateIP", Source([], _ => First(Reachable(special: true))))
            .Add("GetPublicIP", Source([], _ => First(Reachable(special: false))))
            .Add("GetPrivateIPs", Source([], _ => JoinAddresses(Known(special: true))))
            .Add("GetPublicIPs", Source([], _ => JoinAddresses(Known(special: false))))
            .Add("GetInterfaceIP", Source(text, given => First(Forwardable(Named(Text(given, 0))))))
            .Add("GetInterfaceIPs", Source(text, given => JoinAddresses(Named(Text(given, 0)))))
            .Add("sort", OfList(text, Sort))
            .Add("include", Filter(AddressFilters.Include))
            .Add("exclude", Filter(AddressFilters.Exclude))
            .Add("unique", OfList(text, (_, given, list) => new AddressList(Unique(Text(given, 0), list))))
            .Add("limit", OfList(number, (_, given, list) => new AddressList(Limit(GoData.Signed(given[0]), list))))
            .Add("offset", OfList(number, (_, given, list) => new AddressList(Offset(GoData.Signed(given[0]), list))))
            .Add("math", OfList(twoTexts, Compute))
            .Add("join", OfList(twoTexts, (call, given, list) => Join(call, Text(given, 0), Text(given, 1), list)))
            .AddWithCall<string, object?, string>("attr", Attribute);
    }

    /// <summary>A function that selects from the addresses of the machine, and sorts them.</summary>
    private TemplateFunction Source(GoType[] parameters, Func<IReadOnlyList<object?>, object> body)
    {
        return TemplateFunction.Describe(parameters, isVariadic: false, GoType.Any, (call, arguments) =>
        {
            CountSteps(call, StepsPerSelector + ((long)All.Count * StepsPerAddress) + SortSteps(All.Count));
            return body(arguments);
        });
    }

    /// <summary>A function that takes a list of addresses after the given parameters.</summary>
    private static TemplateFunction OfList(GoType[] parameters, ListBody body)
    {
        return TemplateFunction.Describe([.. parameters, AddressList.GoType], isVariadic: false, GoType.Any, (call, arguments) =>
        {
            List<InterfaceAddress> addresses = AddressList.Unwrap(arguments[^1]);
            CountSteps(call, (long)addresses.Count * StepsPerAddress);
            return body(call, arguments, addresses);
        });
    }

    private static TemplateFunction Filter(Func<string, string, IReadOnlyList<InterfaceAddress>, List<InterfaceAddress>> filter)
    {
        return OfList([GoType.String, GoType.String], (call, arguments, addresses) =>
        {
            // Each alternative of "a|b" is a pass over the list, and can add every address to the result again.
            string alternatives = Text(arguments, 1);
            CountSteps(call, StepsPerSelector + ((addresses.Count + 1L) * (alternatives.AsSpan().Count('|') + 1)));
            return new AddressList(filter(Text(arguments, 0), alternatives, addresses));
        });
    }

    private AddressList Sort(TemplateCall call, IReadOnlyList<object?> arguments, List<InterfaceAddress> addresses)
    {
        string clauses = Text(arguments, 0);
        CountSteps(call, (SortSteps(addresses.Count) + 1) * (clauses.AsSpan().Count(',') + 1));
        return new AddressList(AddressOrder.By(clauses, addresses, _defaultInterface.Value));
    }

    private static AddressList Compute(TemplateCall call, IReadOnlyList<object?> arguments, List<InterfaceAddress> addresses)
    {
        return new AddressList(AddressAttributes.Compute(Text(arguments, 0), Text(arguments, 1), addresses));
    }

    private long SortSteps(long count)
    {
        long steps = count * count / PairsPerStep;
        return count <= All.Count ? Math.Min(steps, MachineSortStepsMax) : steps;
    }

    private static void CountSteps(TemplateCall call, long steps) => call.CountSteps((int)Math.Min(steps, int.MaxValue));

    private static string Text(IReadOnlyList<object?> arguments, int index) => (string)arguments[index]!;

    private List<InterfaceAddress> Default()
    {
        string name = _defaultInterface.Value ?? throw new TemplateFunctionException("No default interface found");
        return [.. All.Where(address => string.Equals(address.Name, name, StringComparison.Ordinal))];
    }

    private List<InterfaceAddress> Reachable(bool special)
    {
        List<InterfaceAddress> up = AddressFilters.WithFlags("up", Forwardable(All));
        return OfKind(special, AddressOrder.Preferred(up, _defaultInterface.Value));
    }

    /// <summary>The forwardable addresses of all interfaces, also of those that are down.</summary>
    private List<InterfaceAddress> Known(bool special)
    {
        return Forwardable(OfKind(special, AddressOrder.By(PreferredSort, All, defaultInterface: null)));
    }

    private static List<InterfaceAddress> OfKind(bool special, IEnumerable<InterfaceAddress> addresses)
    {
        return [.. addresses.Where(address => SpecialNetworks.IsSpecial(address.Address) == special)];
    }

    private static List<InterfaceAddress> Forwardable(IReadOnlyList<InterfaceAddress> addresses)
    {
        return AddressFilters.WithFlags("forwardable", addresses);
    }

    private List<InterfaceAddress> Named(string pattern)
    {
        return AddressOrder.By(
            PreferredSort, AddressFilters.Include("name", pattern, All), defaultInterface: null);
    }

    private static string First(List<InterfaceAddress> addresses)
    {
        return addresses.Count == 0 ? string.Empty : addresses[0].Address.ToString();
    }

    private static string JoinAddresses(IReadOnlyList<InterfaceAddress> addresses)
    {
        return string.Join(' ', addresses.Select(address => address.Address));
    }

    /// <summary>Takes one address, or the first of a list.</summary>
    private static string Attribute(TemplateCall call, string name, object? source)
    {
        call.CountSteps(StepsPerAddress);
        if (source is InterfaceValue single)
        {
            return AddressAttributes.Of(name, single.Address);
        }

        if (!AddressList.GoType.Equals(GoData.TypeOf(source)))
        {
            throw new TemplateFunctionException($"wrong type for value; expected {AddressList.GoType}");
        }

        return GoData.TryItems(source) is [InterfaceValue first, ..] ? AddressAttributes.Of(name, first.Address) : string.Empty;
    }

    private static string Join(TemplateCall call, string name, string separator, List<InterfaceAddress> addresses)
    {
        call.CheckLength((long)separator.Length * addresses.Count);
        return string.Join(separator, addresses.Select(address => AddressAttributes.Of(name, address)));
    }

    /// <summary>The first address with each value of the attribute.</summary>
    private static List<InterfaceAddress> Unique(string name, List<InterfaceAddress> addresses)
    {
        if (name.ToLowerInvariant() is not ("address" or "name"))
        {
            throw new TemplateFunctionException($"unsupported unique constraint \"{name}\"");
        }

        return [.. addresses.DistinctBy(address => AddressAttributes.Of(name, address), StringComparer.Ordinal)];
    }

    private static List<InterfaceAddress> Limit(long limit, List<InterfaceAddress> addresses)
    {
        return limit >= 0
            ? [.. addresses.Take((int)Math.Min(limit, addresses.Count))]
            : throw new TemplateFunctionException($"limit must be an unsigned int, got {limit}");
    }

    /// <summary>A negative offset counts from the end.</summary>
    private static List<InterfaceAddress> Offset(long offset, List<InterfaceAddress> addresses)
    {
        long start = offset >= 0 ? offset : addresses.Count + offset;
        return start >= 0 && start <= addresses.Count
            ? [.. addresses.Skip((int)start)]
            : throw new TemplateFunctionException(
                "unable to seek past the end of the interface array: offset exceeds the number of interfaces");
    }
}
