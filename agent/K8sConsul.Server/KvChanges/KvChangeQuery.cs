namespace K8sConsul.Server.KvChanges;

/// <summary>All that a response with changes depends on, apart from the state. Tokens with the same rights make equal queries.</summary>
/// <param name="Scope">See <see cref="CursorScopes"/>.</param>
/// <param name="Since">Null if the caller has no cursor of this scope.</param>
internal sealed record KvChangeQuery(string Prefix, UInt128 Scope, KvCursor? Since, int Limit, bool Pretty);
