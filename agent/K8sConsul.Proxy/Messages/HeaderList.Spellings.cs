using System.Text;
using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Messages;

// The lines that a server may take for a header although their names differ from it in more than case. See HeaderSpellings.
internal sealed partial class HeaderList
{
    /// <summary>Their values, joined by commas and read as UTF-8; null if there is none.</summary>
    public string? TextOfOtherSpellings(string name)
    {
        List<string>? values = null;
        for (int i = IndexOfOtherSpelling(name, 0); i >= 0; i = IndexOfOtherSpelling(name, i + 1))
        {
            values ??= [];
            values.Add(Encoding.UTF8.GetString(ValueAt(i)));
        }

        return values is null ? null : string.Join(',', values);
    }

    public void RemoveOtherSpellings(string name)
    {
        for (int i = IndexOfOtherSpelling(name, 0); i >= 0; i = IndexOfOtherSpelling(name, i))
        {
            RemoveAt(i);
        }
    }

    public void RemoveAllSpellings(string name)
    {
        Remove(name);
        RemoveOtherSpellings(name);
    }

    private int IndexOfOtherSpelling(string name, int start)
    {
        if ((_nameLengths & BitOf(name.Length)) == 0)
        {
            return -1;
        }

        for (int i = start; i < Count; i++)
        {
            if (_fields[i].NameLength == name.Length
                && HeaderSpellings.AreAlike(NameAt(i), name)
                && !Ascii.EqualsIgnoreCase(NameAt(i), name))
            {
                return i;
            }
        }

        return -1;
    }
}
