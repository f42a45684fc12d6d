// The search for services by what only their instances have: addresses, IDs and metadata. A server does it.
import { apiPath, readForDisplay } from './api';
import { pause, type Live } from './live';
import { useReadOnce } from './polled';

/** Each search visits all instances, so it waits for a pause in the typing. */
const typingMs = 300;

/** The names of the services that were found, each with the value that matched. */
export function useInstanceSearch(datacenter: string, text: string): Live<Map<string, string>> {
  const path = apiPath(datacenter, ['internal', 'ui', 'service-search'], { text });
  return useReadOnce(text ? path : null, async (signal) => {
    await pause(typingMs, signal);
    const { data } = await readForDisplay<{ Name: string; Match: string }[]>(path, signal);
    return data && new Map(data.map(({ Name, Match }) => [Name, Match]));
  });
}
