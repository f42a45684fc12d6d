namespace K8sConsul.Mesh;

/// <summary>A request's method and path as a guard spells them.</summary>
/// <remarks>The spelling of a regular expression is not always known, so whoever routes this must count the guard as a match.</remarks>
public readonly record struct Respelling(string Method, string Path);
