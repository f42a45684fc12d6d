// Round trip times between nodes, estimated from their network coordinates (Vivaldi, as Serf computes them).
export interface Coordinate {
  Node: string;
  Segment: string;
  Coord: { Vec: number[]; Height: number; Adjustment: number };
}

export interface Distance {
  node: string;
  ms: number;
}

/** The nearest first. Nodes of other network segments have no distance. */
export function distancesFrom(node: string, all: readonly Coordinate[]): Distance[] {
  const own = all.find((one) => one.Node === node);
  return own === undefined ? [] : all
    .filter((other) => other.Node !== node && other.Segment === own.Segment)
    .map((other) => ({ node: other.Node, ms: distance(own, other) * 1000 }))
    .sort((a, b) => a.ms - b.ms);
}

function distance({ Coord: a }: Coordinate, { Coord: b }: Coordinate): number {
  const plain = Math.hypot(...a.Vec.map((value, axis) => value - (b.Vec[axis] ?? 0))) + a.Height + b.Height;
  const adjusted = plain + a.Adjustment + b.Adjustment;
  return adjusted > 0 ? adjusted : plain;
}
