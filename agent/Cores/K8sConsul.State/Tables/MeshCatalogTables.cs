namespace K8sConsul.State;

/// <summary>The part of the <see cref="Schema"/> that the service mesh adds to the catalog.</summary>
internal sealed class MeshCatalogTables;
