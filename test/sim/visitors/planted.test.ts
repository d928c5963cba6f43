import { catchEach } from '../planted/catch-each.ts';
import { visitorBugs } from './planted.ts';

catchEach(visitorBugs);
