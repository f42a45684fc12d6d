using System.Collections.Concurrent;

namespace K8sConsul.Controllers.Caching;

/// <summary>Lets cached objects share equal parts, such as what pods have from their template. Nobody may change a shared part.</summary>
/// <remarks>When it is full it starts again, which only costs one more copy of each part that is still in use.</remarks>
public sealed class Interner<T>
    where T : class
{
    /// <summary>Bounds the keys, and with them the parts, which are of a similar size.</summary>
    private const int CharactersMax = 1024 * 1024;

    /// <summary>What an entry counts as besides its key.</summary>
    private const int CharactersPerEntry = 32;

    private readonly ConcurrentDictionary<string, T> _parts = new(StringComparer.Ordinal);
    private int _characters;

    /// <param name="key">Equal only for equal parts.</param>
    /// <returns>An earlier part with this key, or else <paramref name="part"/>.</returns>
    public T Share(string key, T part)
    {
        if (_parts.TryGetValue(key, out T? known))
        {
            return known;
        }

        int size = key.Length + CharactersPerEntry;
        if (Interlocked.Add(ref _characters, size) > CharactersMax)
        {
            _parts.Clear();
            Volatile.Write(ref _characters, size);
        }

        return _parts.GetOrAdd(key, part);
    }
}
